using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>Read-only queries.</summary>
internal sealed partial class LockShard
{
    private long _grants;
    private long _handOffs;
    private long _expired;
    private long _broken;

    /// <summary>The number of the previous activation's clients that have not checked in yet.</summary>
    public int Awaited => _awaited;

    /// <summary>The audit trail of broken locks, oldest first.</summary>
    public IReadOnlyList<LockBreakRecord> Breaks => _breaks;

    /// <summary>The locks in use. The list may be incomplete until all clients of the previous activation have checked in.</summary>
    public IEnumerable<LockQueue> Locks() => _queues.Values.Where(q => !q.IsEmpty);

    /// <summary>
    /// Gets a lock's exclusive holder, or null if it has none. Returns false if the holder is unknown because clients of the previous
    /// activation have yet to check in.
    /// </summary>
    public bool TryGetHolder(LockKey key, out LockClaim? holder)
    {
        holder = _queues.TryGetValue(key, out var queue) ? queue.Holders.FirstOrDefault(h => h.Mode == LockMode.Exclusive) : null;
        return holder is not null || _awaited == 0;
    }

    /// <summary>Returns the status of a lock, or null if it has no holder.</summary>
    public LockStatus? DescribeHeld(LockKey key, TimeSpan now) =>
        _queues.TryGetValue(key, out var queue) && queue.Holders.Count > 0 ? Describe(queue, now) : null;

    /// <summary>Returns the first <paramref name="limit"/> matching locks by name, and the total number of matches.</summary>
    public LockList Find(LockFilter filter, int limit, TimeSpan now)
    {
        var found = Locks().Where(q => Matches(q, filter)).ToList();
        return new LockList(
            [.. found.OrderBy(q => q.Key.Name, StringComparer.Ordinal).Take(limit).Select(q => Describe(q, now))], found.Count);
    }

    /// <summary>Returns this activation's statistics. The cost is linear in the number of names in use.</summary>
    public LockStatistics Count() => new(
        _queues.Values.Sum(q => (long)q.Holders.Count), _queues.Values.Sum(q => (long)q.Waiters.Count), _grants, _handOffs, _expired,
        _broken);

    public override string ToString() =>
        $"shard {Index} in epoch {Epoch}{(_stopped ? ", stopped" : "")}, {_sessions.Count} clients, {_awaited} awaited, "
        + $"[{string.Join("; ", Locks())}]";

    private static bool Matches(LockQueue queue, LockFilter filter) =>
        queue.Key.Name.StartsWith(filter.Prefix ?? "", StringComparison.Ordinal)
        && (filter.IsSemaphore is null || queue.Key.IsSemaphore == filter.IsSemaphore)
        && (filter.IsWaitedFor is null || IsWaitedFor(queue) == filter.IsWaitedFor)
        && (string.IsNullOrEmpty(filter.Text) || Has(queue.Key.Name, filter.Text)
            || queue.Holders.Concat(queue.Waiters).Any(c => Has(c.Session.Label, filter.Text) || Has(c.OwnerName, filter.Text)));

    private static bool IsWaitedFor(LockQueue queue) => queue.Waiters.Count > 0 || queue.Upgrading is not null;

    private static bool Has(string? text, string sought) => text is not null && text.Contains(sought, StringComparison.OrdinalIgnoreCase);

    private static LockStatus Describe(LockQueue queue, TimeSpan now) => new(
        queue.Key.Name,
        queue.Key.IsSemaphore,
        [.. queue.Holders.Select(h => new LockHolderStatus(
            h.Session.Label, h.Mode, h.Terms.Permits, h.Token, now - h.Since,
            h.Session.LeaseEnd > now ? h.Session.LeaseEnd - now : TimeSpan.Zero, h.OwnerName))],
        [.. queue.Waiters
            .Select((w, i) => new LockWaiterStatus(w.Session.Label, w.Mode, w.Terms.Permits, i + 1, now - w.Since, w.OwnerName))
            .Concat(queue.Upgrading is { } u
                ? [new LockWaiterStatus(u.Session.Label, LockMode.Exclusive, 1, 0, now - u.UpgradingSince, u.OwnerName)]
                : Array.Empty<LockWaiterStatus>())
            .OrderBy(w => w.Position)]);
}
