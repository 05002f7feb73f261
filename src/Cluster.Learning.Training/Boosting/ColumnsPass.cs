namespace Cluster.Learning.Training;

/// <summary>Brings a few columns to the driver.</summary>
internal abstract record ColumnsPass : Pass<ColumnPieces, ColumnPieces>
{
    protected override TrainingStep<ColumnPieces> Next(ColumnPieces merged) => new Trained<ColumnPieces>(merged);
}

/// <summary>Checks the table, and reads the target and then the weights, if there are any.</summary>
internal sealed record TargetColumnsPass : ColumnsPass
{
    protected override ColumnPieces ComputeBlock(FeatureBlock block)
    {
        if (block.Rows > 0)
        {
            // Features may be missing or infinite.
            var target = ColumnRange.Of(block.Target, block.FirstRow);
            new TableRange(block.Rows, [.. block.Columns.Select(_ => ColumnRange.One)], target).CheckAll();
        }
        return new([new ColumnPiece(block.FirstRow, block.Weights is { } weights ? [block.Target, weights] : [block.Target])]);
    }
}

/// <summary>Reads some features of some rows.</summary>
/// <param name="Features">The features.</param>
/// <param name="Rows">The rows, ascending. A row may occur several times.</param>
internal sealed record SampleColumnsPass(int[] Features, int[] Rows) : ColumnsPass
{
    /// <summary>Larger arrays would remain on the large object heap for most of the training.</summary>
    private const int PieceRows = 8192;

    protected override ColumnPieces ComputeBlock(FeatureBlock block) => new(
    [
        .. Rows[Before(block.FirstRow)..Before(block.FirstRow + block.Rows)].Chunk(PieceRows).Select(rows => new ColumnPiece(
            block.FirstRow,
            [.. Features.Select(i => block.Columns[i]).Select(column => Array.ConvertAll(rows, row => column[row - block.FirstRow]))])),
    ]);

    private int Before(long row) => ~Array.BinarySearch(Rows, (int)row, Comparer<int>.Create((one, other) => one < other ? -1 : 1));
}

internal sealed record ColumnPiece(long FirstRow, double[][] Columns);

internal sealed record ColumnPieces(List<ColumnPiece> Pieces) : Partial
{
    public int Width => Pieces[0].Columns.Length;

    public override Partial Merge(Partial other)
    {
        Pieces.AddRange(((ColumnPieces)other).Pieces);
        return this;
    }

    /// <summary>Copies one column in the order of the table, to a new array or to the start of a buffer.</summary>
    public double[] Join(int column, double[]? buffer = null)
    {
        var (joined, start) = (buffer ?? new double[Pieces.Sum(piece => piece.Columns[column].Length)], 0);
        foreach (var values in Pieces.OrderBy(piece => piece.FirstRow).Select(piece => piece.Columns[column]))
        {
            values.CopyTo(joined, start);
            start += values.Length;
        }

        return joined;
    }
}
