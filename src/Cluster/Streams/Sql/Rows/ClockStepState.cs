namespace Cluster.Streams.Pipelines;

/// <summary>
/// Keeps the rows that will enter or leave a filter on the current time. The state, not the clock, says whether a row was passed on, so a
/// clock that is set back cannot make the step retract a row twice.
/// </summary>
internal sealed class ClockStepState(RowPlan plan, RowStep step, RowStore store) : StepState(plan, step, store)
{
    private const long Never = long.MaxValue;

    /// <summary>The rows that have yet to enter, each preceded by the time at which it does.</summary>
    private readonly StoredRows _waiting = store.NewTable(expires: true);

    /// <summary>The rows that were passed on and will leave.</summary>
    private readonly StoredRows _passing = store.NewTable(expires: true);

    public override bool HasDue(long now) => _waiting.HasDue(now + 1) || _passing.HasDue(now + 1);

    protected override void Collect(byte[] key, int number, RowTable[] changes, List<StepRows> rows)
    {
    }

    protected override void Apply(List<byte[]> keys, RowTable[] changes, List<StepLine> lines, RowEpoch epoch)
    {
        var output = epoch.Changes[Step.Output];
        foreach (var row in changes[0].All)
        {
            if (row.Count < 0)
                Remove(row, output);
            else if (FromOf(row) <= epoch.Now)
                Enter(row, epoch.Now, output);
            else if (FromOf(row) < TextValues.TimeOf(row.Row))
                _waiting.Add(Waiting(row));
        }

        foreach (var due in _waiting.FindDue(epoch.Now + 1))
        {
            _waiting.Add(due.Negate());
            Enter(due with { Row = TextValues.Skip(due.Row).ToArray() }, epoch.Now, output);
        }

        foreach (var due in _passing.FindDue(epoch.Now + 1))
        {
            _passing.Add(due.Negate());
            output.Add(due.Negate());
        }
    }

    private static long FromOf(CountedRow row) => TextValues.TimeOf(TextValues.Skip(row.Row));

    private static CountedRow Waiting(CountedRow row) => row with { Row = TextValues.Prepend(FromOf(row), row.Row) };

    /// <summary>Removes as many of a removal's copies as a table has, and returns their number.</summary>
    private static long TakeFrom(StoredRows table, CountedRow removal)
    {
        var count = Math.Min(-removal.Count, table.CountOf(removal.Key, removal.Row));
        if (count > 0)
            table.Add(removal with { Count = -count });

        return count;
    }

    private void Enter(CountedRow row, long now, RowTable output)
    {
        var until = TextValues.TimeOf(row.Row);
        if (until <= now)
            return;

        output.Add(row);
        if (until != Never)
            _passing.Add(row);
    }

    /// <summary>A copy that is in neither table has already left, unless it never leaves.</summary>
    private void Remove(CountedRow removal, RowTable output)
    {
        var rest = removal with { Count = removal.Count + TakeFrom(_waiting, Waiting(removal)) };
        var passed = TextValues.TimeOf(rest.Row) == Never ? -rest.Count : TakeFrom(_passing, rest);
        if (passed > 0)
            output.Add(rest with { Count = -passed });
    }
}
