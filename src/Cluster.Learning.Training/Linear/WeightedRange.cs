namespace Cluster.Learning.Training;

/// <summary>The ranges of a table that may have weights and sparse features.</summary>
/// <param name="All">The ranges of all rows, which show invalid cells.</param>
/// <param name="Counted">The ranges of the rows with a positive weight. An outlier without weight must not cost precision.</param>
/// <param name="Heaviest">The largest weight; null if the table has no weights.</param>
/// <param name="SparseWidth">The number of sparse features.</param>
/// <param name="SparseBound">Their largest value.</param>
internal sealed record WeightedRange(TableRange All, TableRange Counted, double? Heaviest, int SparseWidth, double SparseBound) : Partial
{
    public static WeightedRange Of(FeatureBlock block)
    {
        var (all, counted) = (TableRange.Of(block), CountedRows(block));
        return new WeightedRange(
            all, counted.Rows == block.Rows ? all : TableRange.Of(counted), block.Weights is null ? null : Lanes.Largest(block.Weights),
            block.Sparse?.Width ?? 0, Lanes.Largest(counted.Sparse?.Values));
    }

    /// <summary>The rows with a positive weight. If any are left out, the others lose their row numbers.</summary>
    public static FeatureBlock CountedRows(FeatureBlock block)
    {
        if (block.Weights is not { } weights || !weights.Contains(0))
            return block;
        int[] rows = [.. Enumerable.Range(0, block.Rows).Where(row => weights[row] > 0)];
        return new FeatureBlock(0, Array.ConvertAll(block.Columns, Take), Take(block.Target))
        {
            Weights = Take(weights),
            Sparse = block.Sparse is { } sparse ? TakeRows(sparse, rows) : null,
        };

        double[] Take(double[] values) => Array.ConvertAll(rows, row => values[row]);
    }

    public override Partial Merge(Partial other)
    {
        var range = (WeightedRange)other;
        return new WeightedRange(
            (TableRange)All.Merge(range.All), (TableRange)Counted.Merge(range.Counted),
            Heaviest > range.Heaviest ? Heaviest : range.Heaviest, SparseWidth, Math.Max(SparseBound, range.SparseBound));
    }

    /// <inheritdoc cref="TableRange.CheckAll"/>
    public void Check() => (SparseWidth > 0 ? All with { Columns = [.. All.Columns, ColumnRange.Within(SparseBound)] } : All).CheckAll();

    private static SparseRows TakeRows(SparseRows sparse, int[] rows)
    {
        var (starts, indices, values) = (new List<int> { 0 }, new List<int>(), new List<double>());
        foreach (var row in rows)
        {
            indices.AddRange(sparse.IndicesOf(row));
            values.AddRange(sparse.ValuesOf(row));
            starts.Add(values.Count);
        }
        return new SparseRows(sparse.Width, [.. starts], [.. indices], [.. values]);
    }
}
