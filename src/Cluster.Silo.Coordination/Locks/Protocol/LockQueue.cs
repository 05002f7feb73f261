using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// The holders and waiters of one lock or semaphore. Grants are strictly FIFO, even for readers. The only exception is an upgrading holder,
/// which goes ahead of all waiters; they could not have acquired the lock before it anyway.
/// </summary>
internal sealed class LockQueue(LockKey key, LockRules rules)
{
    private readonly LinkedList<LockClaim> _waiters = new();
    private readonly List<LockClaim> _holders = new(1);

    public LockKey Key { get; } = key;

    public IReadOnlyList<LockClaim> Holders => _holders;

    public IReadOnlyCollection<LockClaim> Waiters => _waiters;

    /// <summary>The upgradeable holder that is waiting for the other holders to release.</summary>
    public LockClaim? Upgrading { get; private set; }

    /// <summary>Whether a client has reclaimed the lock exclusively in this epoch, which rules out unknown holders.</summary>
    public bool IsSettled { get; set; }

    public bool IsEmpty => _holders.Count == 0 && _waiters.Count == 0;

    /// <summary>The limit that the semaphore's current users agree on, or 0 if it is not in use.</summary>
    public int Limit => (_holders.Count > 0 ? _holders[0] : _waiters.First?.Value)?.Terms.Limit ?? 0;

    public int PermitsHeld => _holders.Sum(h => h.Terms.Permits);

    /// <summary>The token that new readers share with the current holders, or 0 if there are no holders.</summary>
    public long SharedToken { get; private set; }

    /// <summary>Whether a new claim can be granted without overtaking a waiter.</summary>
    public bool CanGrantImmediately(LockClaim claim) => Upgrading is null && _waiters.Count == 0 && rules.Admits(this, claim);

    /// <summary>The claim to be granted next, or null while the first in the queue has to wait.</summary>
    public LockClaim? Next()
    {
        if (Upgrading is not null)
            return _holders.Count == 1 ? Upgrading : null;
        return rules.NextWaiter(_waiters) is { } next && rules.Admits(this, next) ? next : null;
    }

    /// <summary>Inserts a claim in ticket order. It goes last unless it was reclaimed from an earlier epoch.</summary>
    public void Enqueue(LockClaim claim)
    {
        var before = _waiters.Last;
        while (before is not null && before.Value.Ticket > claim.Ticket)
            before = before.Previous;
        claim.Waiting = before is null ? _waiters.AddFirst(claim) : _waiters.AddAfter(before, claim);
    }

    /// <summary>Makes a claim a holder, whether it waited or not. An upgrading holder becomes exclusive.</summary>
    public void Grant(LockClaim claim, long token)
    {
        if (claim == Upgrading)
        {
            Upgrading = null;
            claim.Upgraded = true;
        }
        else
        {
            LeaveWaiters(claim);
            _holders.Add(claim);
        }

        claim.Token = token;
        SharedToken = Math.Max(SharedToken, token);
    }

    public void Remove(LockClaim claim)
    {
        if (claim == Upgrading)
            Upgrading = null;
        LeaveWaiters(claim);
        _holders.Remove(claim);
        if (_holders.Count == 0)
            SharedToken = 0;
    }

    public void BeginUpgrade(LockClaim claim) => Upgrading = claim;

    /// <summary>Cancels a pending or granted upgrade. The claim becomes upgradeable again.</summary>
    public void CancelUpgrade(LockClaim claim)
    {
        if (claim == Upgrading)
            Upgrading = null;
        claim.Upgraded = false;
    }

    public override string ToString() => $"{Key}: held by [{string.Join(", ", _holders)}], waiting [{string.Join(", ", _waiters)}]";

    private void LeaveWaiters(LockClaim claim)
    {
        if (claim.Waiting is null)
            return;
        _waiters.Remove(claim.Waiting);
        claim.Waiting = null;
    }
}
