namespace Cluster.Learning.Training;

/// <summary>The ranges of a table's columns, and how many rows they cover.</summary>
/// <param name="Rows">Number of rows.</param>
/// <param name="Columns">The range of each feature.</param>
/// <param name="Target">The range of the target.</param>
internal sealed record TableRange(long Rows, ColumnRange[] Columns, ColumnRange Target) : Partial
{
    /// <summary>Finds the ranges of one block.</summary>
    public static TableRange Of(FeatureBlock block)
    {
        var other = Array.FindIndex(block.Columns, column => column.Length != block.Rows);
        if (other >= 0)
        {
            throw new ArgumentException(
                $"Column {other} of a block has {block.Columns[other].Length} values; its target has {block.Rows}.", nameof(block));
        }
        return new TableRange(
            block.Rows,
            [.. block.Columns.Select(column => ColumnRange.Of(column, block.FirstRow))],
            ColumnRange.Of(block.Target, block.FirstRow));
    }

    /// <inheritdoc/>
    public override Partial Merge(Partial other)
    {
        var range = (TableRange)other;
        if (range.Columns.Length != Columns.Length)
            throw new ArgumentException($"A block has {range.Columns.Length} columns, another one {Columns.Length}.", nameof(other));
        return new TableRange(Rows + range.Rows, [.. Columns.Zip(range.Columns, (one, two) => one.Merge(two))], Target.Merge(range.Target));
    }

    /// <summary>Throws if there are no rows or columns, or if a feature is missing or infinite somewhere.</summary>
    /// <exception cref="InvalidCellException">Names the first such cell, by column and then by row.</exception>
    public void CheckFeatures()
    {
        if (Rows == 0)
            throw new InvalidOperationException("The table has no rows to learn from.");
        if (Columns.Length == 0)
            throw new InvalidOperationException("The table has no columns to learn from.");
        for (var column = 0; column < Columns.Length; column++)
            Check(Columns[column], column);
    }

    /// <summary>Throws if there are no rows, or if a feature is infinite somewhere. Values may be missing.</summary>
    /// <exception cref="InvalidCellException">Names the first infinite cell, by column and then by row.</exception>
    public void CheckFinite() =>
        (this with { Columns = [.. Columns.Select(range => range with { FirstMissing = long.MaxValue })] }).CheckFeatures();

    /// <summary>Like <see cref="CheckFeatures"/>, for the target as well.</summary>
    public void CheckAll()
    {
        CheckFeatures();
        Check(Target, null);
    }

    private static void Check(ColumnRange range, int? column)
    {
        var row = Math.Min(range.FirstMissing, range.FirstInfinite);
        if (row != long.MaxValue)
            throw new InvalidCellException(column, row, row == range.FirstMissing);
    }
}

/// <summary>Thrown when training encounters a missing or infinite value.</summary>
/// <param name="column">Index of the feature; null for the target.</param>
/// <param name="row">Number of the row over the whole table.</param>
/// <param name="isMissing">Whether the value is missing; otherwise it is infinite.</param>
internal sealed class InvalidCellException(int? column, long row, bool isMissing) : Exception(
    $"{(column is { } index ? $"Column {index}" : "The target")} has {(isMissing ? "no value" : "an infinite value")} in row {row}, "
    + $"both counted from 0. "
    + (column is null ? "Leave such rows out."
        : isMissing ? "Fill missing values first, with SimpleImputer for example."
        : "Replace it with a number."))
{
    /// <summary>Index of the feature; null for the target.</summary>
    public int? Column { get; } = column;

    /// <summary>Number of the row over the whole table.</summary>
    public long Row { get; } = row;

    /// <summary>Whether the value is missing; otherwise it is infinite.</summary>
    public bool IsMissing { get; } = isMissing;
}

/// <summary>Exact sums over rows.</summary>
internal sealed record TableSums(ExactSum[] Sums) : Partial
{
    /// <inheritdoc/>
    public override Partial Merge(Partial other)
    {
        var sums = ((TableSums)other).Sums;
        for (var i = 0; i < Sums.Length; i++)
            Sums[i] += sums[i];
        return this;
    }
}
