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
            var range = TableRange.Of(block);
            (range with { Columns = [.. range.Columns.Select(column => column with { FirstMissing = long.MaxValue })] }).CheckAll();
        }
        return new([new ColumnPiece(block.FirstRow, block.Weights is { } weights ? [block.Target, weights] : [block.Target])]);
    }
}

/// <summary>Reads some features of some rows.</summary>
/// <param name="Features">The features.</param>
/// <param name="Rows">The rows, ascending. A row may occur several times.</param>
internal sealed record SampleColumnsPass(int[] Features, int[] Rows) : ColumnsPass
{
    protected override ColumnPieces ComputeBlock(FeatureBlock block)
    {
        var rows = Rows[Before(block.FirstRow)..Before(block.FirstRow + block.Rows)];
        var columns = Features.Select(feature => block.Columns[feature])
            .Select(column => Array.ConvertAll(rows, row => column[row - block.FirstRow]));
        return new([new ColumnPiece(block.FirstRow, [.. columns])]);
    }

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

    /// <summary>A copy of one column, in the order of the table.</summary>
    public double[] Join(int column) => Pieces.OrderBy(piece => piece.FirstRow).SelectMany(piece => piece.Columns[column]).ToArray();
}
