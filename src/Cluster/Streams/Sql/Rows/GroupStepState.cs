namespace Cluster.Streams.Pipelines;

/// <summary>Keeps the groups or partitions of a step, and passes on the difference between each key's old and new results.</summary>
internal sealed class GroupStepState(RowPlan plan, RowStep step, RowStore store) : StepState(plan, step, store)
{
    private readonly RowExpiry _expiry = plan.Tables[step.Inputs[0]].Expiry;
    private readonly bool _isSum = step.Kind == RowStepKind.Sum;
    private readonly StoredRows _rows = store.NewTable();

    /// <summary>Except in a sum, each row is preceded by <see cref="StepLine.Time"/> and by its key in the next table.</summary>
    private readonly StoredRows _results = store.NewTable();

    private readonly StoredRows _deadlines = store.NewTable(expires: true);

    public override bool HasDue(long now) => _expiry >= RowExpiry.Forget && _deadlines.HasDue(now);

    public override long Expire(long watermark)
    {
        foreach (var due in _expiry == RowExpiry.Watermark ? _deadlines.FindDue(watermark) : [])
            Drop(due.Key);

        return 0;
    }

    protected override void Begin(RowTable[] changes, RowEpoch epoch)
    {
        foreach (var due in _expiry >= RowExpiry.Forget ? _deadlines.FindDue(epoch.Now) : [])
        {
            var results = Drop(due.Key);
            epoch.Changes[Step.Output].AddAll(_expiry == RowExpiry.Retract ? results.Select(Unpack) : [], -1);
        }
    }

    protected override void Collect(byte[] key, int number, RowTable[] changes, List<StepRows> rows)
    {
        if (_isSum)
            rows.AddRange(new StepRows(0, changes[0].Of(key)), new StepRows(1, _results.Of(key)));
        else
            rows.Add(new(0, new ChangingSide(_rows, changes[0]).After(key), number, FirstTime(changes[0].Of(key))));
    }

    protected override void Apply(List<byte[]> keys, RowTable[] changes, List<StepLine> lines, RowEpoch epoch)
    {
        var difference = new RowTable();
        foreach (var (_, tag, time, row) in lines)
            difference.Add(_isSum ? row : new(keys[(int)(tag ?? 0)], TextValues.Prepend(time, TextValues.Prepend(row.Key, row.Row)), 1));

        foreach (var key in keys)
        {
            var (arrived, old) = (changes[0].Of(key), _results.Of(key));
            difference.AddAll(FirstTime(arrived) is { } first ? old.Where(row => TextValues.TimeOf(row.Row) >= first) : old, -1);
            _rows.AddAll(_isSum ? [] : arrived);
            if (_expiry != RowExpiry.Never)
            {
                var times = arrived.Concat(_deadlines.Take(key)).Select(row => TextValues.TimeOf(row.Row));
                _deadlines.Add(new(key, TextValues.Prepend(_expiry == RowExpiry.Watermark ? times.Max() : epoch.KeptUntil, []), 1));
            }
        }

        _results.AddAll(difference.All);
        epoch.Changes[Step.Output].AddAll(difference.All.Select(Unpack));
    }

    private long? FirstTime(CountedRow[] changes) => Step.IsOrdered ? changes.Min(row => TextValues.TimeOf(row.Row)) : null;

    private CountedRow Unpack(CountedRow result) => _isSum
        ? result
        : new(TextValues.First(TextValues.Skip(result.Row)).ToArray(), TextValues.Skip(result.Row, 2).ToArray(), result.Count);

    /// <summary>Forgets a key, and returns its results.</summary>
    private CountedRow[] Drop(byte[] key)
    {
        _deadlines.Take(key);
        _rows.Take(key);
        return _results.Take(key);
    }
}
