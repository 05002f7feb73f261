namespace Cluster.Silo.Locks.Protocol;

/// <summary>A countdown latch's stored state. Each operation returns a new record, or the same instance if nothing changes.</summary>
internal sealed record LatchRecord
{
    /// <summary>The number of times that the count has been set.</summary>
    public long Round { get; init; }

    public int Count { get; init; }

    /// <summary>The operation that set the count.</summary>
    public Guid SetBy { get; init; }

    /// <summary>The operations that have counted down in this round.</summary>
    public IReadOnlyList<Guid> Done { get; init; } = [];

    /// <summary>The previous round's operations, whose retries may still be in flight.</summary>
    public IReadOnlyList<Guid> DoneBefore { get; init; } = [];

    public (LatchRecord Changed, bool Result) TrySet(Guid operation, int count)
    {
        if (SetBy == operation)
            return (this, true);
        return Count > 0
            ? (this, false)
            : (new LatchRecord { Round = Round + 1, Count = count, SetBy = operation, DoneBefore = Done }, true);
    }

    public (LatchRecord Changed, int Result) CountDown(Guid operation) =>
        Count == 0 || Done.Contains(operation) || DoneBefore.Contains(operation)
            ? (this, Count)
            : (this with { Count = Count - 1, Done = [.. Done, operation] }, Count - 1);

    /// <summary>Whether a waiter that started in the given round may proceed. 0 means the current round.</summary>
    public bool IsOpenTo(long round) => Count == 0 || (round != 0 && round < Round);
}
