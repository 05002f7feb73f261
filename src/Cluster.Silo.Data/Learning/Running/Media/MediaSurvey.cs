using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Decodes every file in a folder, so that all problems are reported together.</summary>
internal sealed record MediaSurvey(TableSource Source) : Work
{
    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var (folder, range, found, rows) = (Source.Media!, Source.Parts[unit].Range, new MediaFindings([]), new List<float[]>());
        foreach (var file in folder.FilesOf(range))
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                var warnings = new List<string>();
                rows.Add(folder.Decode(file, warnings));
                found.All.AddRange(warnings.Select(warning => new MediaFindings.Finding(folder.NameOf(file), warning, IsError: false)));
            }
            catch (InvalidDataException e)
            {
                found.All.Add(new(folder.NameOf(file), e.Message, IsError: true));
            }
        }

        if (rows.Count == range.Rows && folder.Format.Values <= MediaFolder.MaxFeatures)
            memory.Columns(Source, unit, () => folder.Load(range, [.. rows]));
        return found;
    }
}

/// <summary>The errors and warnings for a folder's files.</summary>
internal sealed record MediaFindings(List<MediaFindings.Finding> All) : Partial
{
    private const int MaxNamed = 20;

    public static string Naming(string first, int count) => count == 1 ? first : $"{first} (and {count - 1:N0} more)";

    public override Partial Merge(Partial other)
    {
        All.AddRange(((MediaFindings)other).All);
        return this;
    }

    /// <exception cref="TableException">Some files cannot be decoded.</exception>
    public IEnumerable<string> ToWarnings(string root)
    {
        var sorted = All.OrderBy(one => one.File, StringComparer.Ordinal).ToList();
        if (sorted.FindAll(one => one.IsError) is [_, ..] errors)
        {
            throw new TableException(
                $"{errors.Count:N0} of the files in {root} cannot be read. Convert or remove them:"
                + string.Concat(errors.Take(MaxNamed).Select(one => $"\n{one.File} {one.Text}")));
        }
        return sorted.GroupBy(one => one.Text).Select(same => $"{Naming(same.First().File, same.Count())} {same.Key}");
    }

    internal sealed record Finding(string File, string Text, bool IsError);
}
