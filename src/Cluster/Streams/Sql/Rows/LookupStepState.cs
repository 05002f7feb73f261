using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Keeps the events that have no match in a joined table, and joins them again when the table has changed.</summary>
internal sealed class LookupStepState(RowPlan plan, RowStep step, RowStore store) : StepState(plan, step, store)
{
    private readonly RowExpiry _expiry = plan.Tables[step.Inputs[0]].Expiry;
    private readonly StoredRows _waiting = store.NewTable(expires: plan.Tables[step.Inputs[0]].Expiry != RowExpiry.Never);

    public override bool WaitsForTables => _waiting.Count > 0;

    public override bool HasDue(long now) => _expiry == RowExpiry.Forget && _waiting.HasDue(now);

    public override long Expire(long watermark) => _expiry == RowExpiry.Watermark ? DropDue(watermark) : 0;

    protected override void Begin(RowTable[] changes, RowEpoch epoch)
    {
        if (epoch.IgnoresLaterRows)
            _waiting.AddAll([.. _waiting.All], -1);

        if (_expiry != RowExpiry.Forget)
            return;

        epoch.StampArrivals(changes[0]);
        DropDue(epoch.Now);
    }

    protected override IEnumerable<byte[]> KeysOf(RowTable[] changes, RowEpoch epoch) =>
        epoch.HasNewTables ? [.. changes[0].Keys.Union(_waiting.Keys, KeyComparer.Instance)] : changes[0].Keys;

    protected override void Collect(byte[] key, int number, RowTable[] changes, List<StepRows> rows)
    {
        foreach (var (row, _) in RowsOf(key, changes))
            rows.Add(new(0, [row with { Count = 1 }], rows.Count));
    }

    protected override void Apply(List<byte[]> keys, RowTable[] changes, List<StepLine> lines, RowEpoch epoch)
    {
        var matches = lines.ToLookup(line => line.Tag, line => line.Row);
        foreach (var (tag, (row, isNew)) in keys.SelectMany(key => RowsOf(key, changes)).ToList().Index())
        {
            epoch.Changes[Step.Output].AddAll(matches[tag].Select(match => match with { Count = row.Count }));
            if (isNew != matches.Contains(tag) && !epoch.IgnoresLaterRows)
                _waiting.Add(isNew ? row : row.Negate());
        }
    }

    private IEnumerable<(CountedRow Row, bool IsNew)> RowsOf(byte[] key, RowTable[] changes) =>
        changes[0].Of(key).Select(row => (row, true)).Concat(_waiting.Of(key).Select(row => (row, false)));

    private long DropDue(long time)
    {
        var dropped = 0L;
        foreach (var row in _waiting.FindDue(time))
        {
            _waiting.Add(row.Negate());
            dropped += row.Count;
        }

        return dropped;
    }
}
