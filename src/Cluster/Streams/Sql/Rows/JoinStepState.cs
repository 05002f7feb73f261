namespace Cluster.Streams.Pipelines;

/// <summary>Keeps both sides of a join by their join key.</summary>
internal sealed class JoinStepState(RowPlan plan, RowStep step, RowStore store) : StepState(plan, step, store)
{
    private readonly (StoredRows Rows, RowExpiry Expiry)[] _sides =
    [
        .. step.Inputs.Select(input => plan.Tables[input].Expiry).Select(expiry => (store.NewTable(expiry != RowExpiry.Never), expiry)),
    ];

    public override bool HasDue(long now) => Array.Exists(_sides, side => side.Expiry >= RowExpiry.Forget && side.Rows.HasDue(now));

    public override long Expire(long watermark)
    {
        foreach (var (rows, _) in _sides.Where(side => side.Expiry == RowExpiry.Watermark))
            rows.AddAll(rows.FindDue(watermark), -1);

        return 0;
    }

    protected override void Begin(RowTable[] changes, RowEpoch epoch)
    {
        foreach (var ((rows, expiry), arrived) in _sides.Zip(changes).Where(side => side.First.Expiry >= RowExpiry.Forget))
        {
            epoch.StampArrivals(arrived);

            // After a failed run, the changes may already have the retraction.
            (expiry == RowExpiry.Forget ? rows : arrived)
                .AddAll(rows.FindDue(epoch.Now).Where(row => arrived.CountOf(row.Key, row.Row) == 0), -1);
        }
    }

    protected override void Collect(byte[] key, int number, RowTable[] changes, List<StepRows> rows)
    {
        foreach (var (sign, left, right) in JoinCase.Of(key, new(_sides[0].Rows, changes[0]), new(_sides[1].Rows, changes[1]), Step.Outer))
        {
            var tag = sign * (rows.Count + 1L);
            if (right.Length > 0 || Step.Outer != JoinSides.None)
                rows.AddRange(new StepRows(0, left, tag), new StepRows(1, right, tag));
        }
    }

    protected override void Apply(List<byte[]> keys, RowTable[] changes, List<StepLine> lines, RowEpoch epoch)
    {
        foreach (var (side, arrived) in _sides.Zip(changes))
            side.Rows.AddAll(keys.SelectMany(arrived.Of));

        epoch.Changes[Step.Output].AddAll(lines.Select(line => line.Row with { Count = Math.Sign(line.Tag!.Value) }));
    }
}
