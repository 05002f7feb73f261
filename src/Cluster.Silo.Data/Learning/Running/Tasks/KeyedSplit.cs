using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Divides rows by time or by group. As work, it reads the key of each row of the table.</summary>
internal sealed partial record KeyedSplit(TableSource Source, int Column) : Work
{
    public override long Size => Source.Size(1);

    /// <summary>Returns the indexes of one side, among the rows that are selected so far.</summary>
    public static async Task<int[]> SelectAsync(
        Learner learner, TrainingWorkers workers, OpenTable table, RowSelection selection, CancellationToken cancellationToken)
    {
        var (source, name) = (table.Source, selection.By!);
        if (source.Media is not null)
            throw new TableException("Images and sounds have no time or group. Put the test files into a folder of their own.");
        var column = source.IndexOf(name);
        if (selection.IsInOrder && !HasOrder(source.Columns[column]))
        {
            throw new TableException(
                $"Column '{name}' holds neither dates nor numbers, so it has no order. Write dates as 2025-01-31, or months as 2025-01.");
        }

        var read = (ColumnPieces)(await learner.ComputeAsync(workers, new KeyedSplit(source, column), source))!;
        return await Task.Run(Select, cancellationToken);

        int[] Select()
        {
            var (all, rows) = (read.Join(0), RowPart.Select(source.Rows, table.Rows));
            var keys = rows is null ? all : Array.ConvertAll(rows, row => all[row]);
            if (Array.FindIndex(keys, double.IsNaN) is >= 0 and var gap)
                throw new TableException($"Column '{name}' has no value in {source.PlaceOf(rows?[gap] ?? gap)}. Remove such rows.");

            var isSelected = selection.IsInOrder ? ByTime(keys, selection) : ByGroup(keys, selection);
            int[] places = [.. Enumerable.Range(0, keys.Length).Where(place => isSelected(keys[place]))];
            return places.Length > 0 ? places : throw TooFew(selection);
        }
    }

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        // A hash collision is harmless: both groups go to the same side.
        var keys = Source.Columns[Column].IsLoaded
            ? memory.Columns(Source, unit, () => Source.Load(unit))[Column]
            : [.. ManyCategories.Load(Source, unit, Column)
                .Select(text => text is null ? double.NaN : BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(text))))];
        return new ColumnPieces([new ColumnPiece(Source.Parts[unit].FirstRow, [keys])]);
    }

    // Categories are sorted as strings, which is the order of time if all are months, all quarters or all weeks.
    private static bool HasOrder(SourceColumn column) => column.Kind == SourceColumnKind.Number
        || column.Categories.Select(text => Period().Match(text)).DistinctBy(match => match.Groups["mark"].Value).ToList()
            is [{ Success: true }];

    [GeneratedRegex(@"^[0-9]{4}((?<mark>[-/]|-?W)[0-9]{2}|(?<mark>-?Q)[1-4])\z")]
    private static partial Regex Period();

    // The periods are those of scikit-learn's TimeSeriesSplit. Each begins with the first row of its time.
    private static Func<double, bool> ByTime(double[] times, RowSelection selection)
    {
        double[] sorted = [.. times.Order(), double.PositiveInfinity];
        var size = selection.Folds > 0 ? times.Length / (selection.Folds + 1) : TestCount(selection, times.Length);
        var first = times.Length - size * Math.Max(1, selection.Folds - selection.Fold);
        return selection.IsTest ? time => time >= sorted[first] && time < sorted[first + size] : time => time < sorted[first];
    }

    private static Func<double, bool> ByGroup(double[] keys, RowSelection selection)
    {
        double[] groups = [.. keys.Distinct().Order()];
        var split = selection.Folds > groups.Length ? throw TooFew(selection)
            : selection.Folds > 0 ? Splits.Folds(groups.Length, selection.Folds, selection.RandomState)[selection.Fold]
            : Splits.TrainTest(groups.Length, selection.RandomState, TestCount(selection, groups.Length));
        return (selection.IsTest ? split.Test : split.Train).Select(place => groups[place]).ToHashSet().Contains;
    }

    private static int TestCount(RowSelection selection, int all) =>
        Math.Ceiling(selection.TestSize * (selection.TestSize < 1 ? all : 1)) is var count && count < all
            ? (int)count
            : throw TooFew(selection);

    private static TableException TooFew(RowSelection selection) => new(
        $"Column '{selection.By}' has too few different values to leave rows on both sides. "
        + (selection.Folds > 0 ? "Use fewer folds." : "Lower the test size, or split by another column."));
}
