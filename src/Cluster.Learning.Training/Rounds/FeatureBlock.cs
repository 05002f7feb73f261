namespace Cluster.Learning.Training;

/// <summary>
/// Consecutive rows of a table, stored by column. A training computes one partial result for each block and merges them;
/// the result depends only on the rows and their numbers, never on how a table is cut into blocks.
/// </summary>
/// <param name="FirstRow">Number of the block's first row, counted from 0 over the whole table.</param>
/// <param name="Columns">The features. All columns have as many values as <paramref name="Target"/>.</param>
/// <param name="Target">The value to predict for each row. A classifier's target holds class numbers: 0, 1, 2 and so on.</param>
internal sealed record FeatureBlock(long FirstRow, double[][] Columns, double[] Target)
{
    /// <summary>The weight of each row, finite and not negative; null in all blocks of a table without weights.</summary>
    public double[]? Weights { get; init; }

    /// <summary>Number of rows in this block.</summary>
    public int Rows => Target.Length;

    /// <summary>The features of text columns, which follow <see cref="Columns"/>; null if there are none.</summary>
    public SparseRows? Sparse { get; init; }

    /// <summary>Reads the texts whose vocabulary is being found; null otherwise. They are needed once, so no block keeps them.</summary>
    public Func<string[]>? ReadTexts { get; init; }

    /// <summary>Number of features, dense and sparse.</summary>
    public int Width => Columns.Length + (Sparse?.Width ?? 0);

    /// <summary>
    /// Returns the rows in cache-sized groups, or one group in <paramref name="sample"/>. Groups are numbered over the whole table, so a
    /// sample does not depend on block boundaries.
    /// </summary>
    public IEnumerable<(int Start, int Rows)> Groups(int sample = 1, int size = SlicedColumns.Rows)
    {
        for (int start = 0, rows; start < Rows; start += rows)
        {
            var (group, place) = Math.DivRem(FirstRow + start, size);
            rows = Math.Min(size - (int)place, Rows - start);
            if (group % sample == 0)
                yield return (start, rows);
        }
    }
}
