using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Finds the <see cref="UnknownValues"/> among the rows of a view.</summary>
internal sealed record UnknownValuesWork(TableView View, FeatureNames Names) : Work
{
    public override long Size => View.Source.Size(View.Source.Columns.Length);

    public override Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var rows = View.Source.Parts[unit].RowsAmong(memory.Rows(View));
        if (rows.Length == 0)
            return null;
        var columns = memory.Columns(View.Source, unit, () => View.Source.Load(unit));
        return new CheckedParts([new CheckedPart(unit, [.. UnknownValues.Find(View.WithTextsOf(unit), columns, rows, Names)])]);
    }
}

internal sealed record CheckedPart(int Unit, List<UnknownValues> Unknown);

internal sealed record CheckedParts(List<CheckedPart> Parts) : Partial
{
    public override Partial Merge(Partial other) => new CheckedParts([.. Parts, .. ((CheckedParts)other).Parts]);
}
