using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Finds where the rows of CSV files begin. A unit is a <see cref="CsvSection"/>.</summary>
/// <param name="Files">The files of a table; null for one that has no sections.</param>
/// <param name="Sections">The file and the section of each unit.</param>
/// <param name="PartBytes">About how many bytes a part has.</param>
internal sealed record CutWork(CsvTableFile?[] Files, CutWork.Place[] Sections, long PartBytes) : Work
{
    public override long Size => Files.Sum(file => file?.File.Length ?? 0);

    /// <summary>Returns the leading parts that the silos found in each file, or null for a file that they did not read.</summary>
    public static async Task<CsvSection?[]> RunAsync(
        List<TableFile> table, long partBytes, TrainingWorkers workers, CancellationToken cancellationToken)
    {
        CsvTableFile?[] files = [.. table.Select(file => file is CsvTableFile { IsOnePart: false } csv ? csv : null)];
        var places = files.SelectMany((file, i) =>
            Enumerable.Range(0, file is null ? 0 : CsvSection.Count(file.File.Length, partBytes)).Select(number => new Place(i, number)));
        var work = new CutWork(files, [.. places], partBytes);
        if (CsvSection.Count(work.Size, partBytes) == 1)
            return new CsvSection?[files.Length];

        var units = work.Sections.Length;
        var found = (Guesses)(await workers.ComputeAsync(work, [.. Enumerable.Range(0, units)], units, cancellationToken))!;
        var sections = found.All.OrderBy(guess => guess.Unit).ToLookup(guess => work.Sections[guess.Unit].File, guess => guess.Section);
        return [.. files.Select((file, i) => file is null ? null : CsvSection.Join(file.Start, sections[i]))];
    }

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var (file, number) = (Files[Sections[unit].File]!, Sections[unit].Number);
        return new Guesses([new(unit, CsvSection.Guess(file.OpenRows, file.Dialect, file.Start, number, PartBytes, cancellationToken))]);
    }

    internal readonly record struct Place(int File, int Number);

    private sealed record Guess(int Unit, CsvSection? Section);

    private sealed record Guesses(List<Guess> All) : Partial
    {
        public override Partial Merge(Partial other)
        {
            All.AddRange(((Guesses)other).All);
            return this;
        }
    }
}
