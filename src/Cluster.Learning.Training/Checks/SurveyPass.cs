namespace Cluster.Learning.Training;

/// <summary>Finds the ranges of the training rows, and a sample that does not depend on how the table is cut.</summary>
/// <param name="Rows">The number of training rows.</param>
internal sealed record SurveyPass(long Rows) : Pass<TableSurvey, TableSurvey>
{
    private const int MaxRows = 20_000;
    private const int MaxValues = 400_000;

    /// <summary>Scatters row numbers evenly. Every n-th row would miss what repeats with the same period.</summary>
    public static uint Scatter(long row)
    {
        var mixed = (ulong)(row + 1) * 0x9E3779B97F4A7C15;
        return (uint)((mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93 >> 32);
    }

    protected override TableSurvey ComputeBlock(FeatureBlock block)
    {
        var limit = (double)uint.MaxValue * Math.Min(MaxRows, MaxValues / block.Columns.Length) / Rows;
        int[] rows = [.. Enumerable.Range(0, block.Rows).Where(row => Scatter(block.FirstRow + row) <= limit)];
        double[][] sample = [.. block.Columns.Append(block.Target).Select(column => Array.ConvertAll(rows, row => column[row]))];
        return new TableSurvey(Reducer.RangeOf(block), new ColumnPieces([new ColumnPiece(block.FirstRow, sample)]));
    }

    protected override TrainingStep<TableSurvey> Next(TableSurvey merged) => new Trained<TableSurvey>(merged);
}

/// <summary>The result of a <see cref="SurveyPass"/>. The last column of the sample is the target.</summary>
internal sealed record TableSurvey(TableRange Range, ColumnPieces Sample) : Partial
{
    public override Partial Merge(Partial other) => new TableSurvey(
        (TableRange)Range.Merge(((TableSurvey)other).Range), (ColumnPieces)Sample.Merge(((TableSurvey)other).Sample));
}
