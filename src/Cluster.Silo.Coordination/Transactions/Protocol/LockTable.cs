using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// Shared and exclusive locks on a participant's items, using wound-wait (Rosenkrantz, Stearns and Lewis 1978). A transaction waits only
/// for older ones, so waits never form a cycle, within a participant or across participants. Locks are granted strictly oldest first,
/// except that only sequencers can lock a lent item.
/// </summary>
/// <remarks>
/// A protected owner is wounded only in a conflict over an upgrade, which is decided at once as in Orleans.Transactions. Waits for such
/// owners can form cycles, which <see cref="WaitCycles"/> finds.
/// </remarks>
internal sealed class LockTable(ParticipantRules rules, Predicate<string>? isLent = null)
{
    private ArrayMap<string, ItemLock> _locks;
    private List<(LockOwner Owner, string Item)>? _granted;
    private List<LockOwner>? _wounded;
    private LockOwner? _passedOver;

    /// <summary>Whether <see cref="TakeGranted"/>, <see cref="TakeWounded"/> or <see cref="TakePassedOver"/> has anything.</summary>
    public bool HasEvents => _granted is not null || _wounded is not null || _passedOver is not null;

    /// <summary>Whether the owner holds the item's lock in the given mode or a stronger one.</summary>
    public bool Holds(LockOwner owner, string item, bool exclusive)
    {
        if (!_locks.TryGetValue(item, out var found) || !found.Holders.TryGetValue(owner, out var isExclusive))
            return false;
        return isExclusive || !exclusive;
    }

    /// <summary>Requests or upgrades a lock. <see cref="TakeGranted"/> reports the grant, which may be immediate.</summary>
    public void Acquire(LockOwner owner, string item, bool exclusive)
    {
        if (!_locks.TryGetValue(item, out var found))
            _locks = _locks.With(item, found = new ItemLock());
        owner.Items.Add(item);
        found.Enqueue(owner, exclusive);
        Settle(item, found);
    }

    /// <summary>Releases all of the owner's locks and cancels its waits.</summary>
    public void Release(LockOwner owner)
    {
        foreach (var item in owner.Items.ToArray())
        {
            var found = _locks[item];
            owner.Items.Remove(item);
            found.Remove(owner);
            Settle(item, found);
        }
    }

    /// <summary>Reevaluates all waiters, because an item may no longer be lent, or a grace may have ended.</summary>
    public void Review()
    {
        foreach (var (item, found) in _locks)
            Settle(item, found);
    }

    /// <summary>The transactions that block the owner: the item's holders, and the waiters ahead of it in the queue.</summary>
    public IReadOnlyList<TransactionId> BlockersOf(LockOwner owner, string item) => _locks.TryGetValue(item, out var found)
        ? [.. found.Holders.Keys.Concat(found.Waiters.TakeWhile(waiter => waiter.Owner != owner).Select(waiter => waiter.Owner))
            .Where(other => other != owner).Select(other => other.Transaction).Distinct()]
        : [];

    /// <summary>The items that have waiters, each with its holders and its waiters in queue order.</summary>
    public IEnumerable<(
        string Item,
        IEnumerable<(LockOwner Owner, bool Exclusive)> Holders,
        IEnumerable<(LockOwner Owner, bool Exclusive)> Waiters)> Contended() =>
            _locks.Where(found => found.Value.Waiters.Count > 0)
                .Select(found =>
                    (found.Key, found.Value.Holders.Select(holder => (holder.Key, holder.Value)), found.Value.Waiters.AsEnumerable()));

    public bool IsHeldExclusively(string item) => _locks.TryGetValue(item, out var found) && found.Holders.ContainsValue(true);

    /// <summary>Locks that were granted since the last call.</summary>
    public (LockOwner Owner, string Item)[] TakeGranted() => Take(ref _granted);

    /// <summary>Owners that must abort because they block an older transaction. They keep their locks until released.</summary>
    public LockOwner[] TakeWounded() => Take(ref _wounded);

    /// <summary>The oldest owner that was found waiting for a lent item since the last call.</summary>
    public LockOwner? TakePassedOver() => Interlocked.Exchange(ref _passedOver, null);

    private static T[] Take<T>(ref List<T>? list)
    {
        var taken = list?.ToArray() ?? [];
        list = null;
        return taken;
    }

    private void Settle(string item, ItemLock found)
    {
        var isForBorrowers = found.Waiters.Count > 0 && isLent?.Invoke(item) == true;
        for (var next = 0; next < found.Waiters.Count;)
        {
            var (owner, exclusive) = found.Waiters[next];
            if (isForBorrowers && !owner.CanBorrow)
            {
                if (_passedOver is null || owner.Transaction.IsOlderThan(_passedOver.Transaction))
                    _passedOver = owner;
                next++;
                continue;
            }

            var (isBlocked, isUpgrade) = (false, found.Holders.ContainsKey(owner));
            foreach (var (holder, holdsExclusive) in found.Holders)
            {
                if (holder == owner || !(exclusive || holdsExclusive))
                    continue;
                isBlocked = true;
                if (isUpgrade && owner.IsProtected && holder.Transaction.IsOlderThan(owner.Transaction))
                    Wound(owner);
                else if ((isUpgrade || holder is { IsProtected: false, HasGrace: false }) && rules.Wounds(owner.Transaction, holder))
                    Wound(holder);
            }

            if (isBlocked)
                return;
            found.Waiters.RemoveAt(next);
            found.Holders[owner] = exclusive || found.Holders.GetValueOrDefault(owner);
            (_granted ??= []).Add((owner, item));
        }

        if (found.Holders.Count == 0 && found.Waiters.Count == 0)
            _locks = _locks.Without(item);
    }

    private void Wound(LockOwner owner)
    {
        if (_wounded?.Contains(owner) != true)
            (_wounded ??= []).Add(owner);
    }

    private sealed class ItemLock
    {
        /// <summary>Maps each holder to whether its lock is exclusive.</summary>
        public Dictionary<LockOwner, bool> Holders { get; } = [];

        /// <summary>Oldest first.</summary>
        public List<(LockOwner Owner, bool Exclusive)> Waiters { get; } = [];

        public void Enqueue(LockOwner owner, bool exclusive)
        {
            // Older waiters do not wound a protected holder, so its upgrade must not wait behind them.
            var place = owner.IsProtected && Holders.ContainsKey(owner)
                ? 0
                : Waiters.FindIndex(waiter => owner.Transaction.IsOlderThan(waiter.Owner.Transaction));
            Waiters.Insert(place < 0 ? Waiters.Count : place, (owner, exclusive));
        }

        public void Remove(LockOwner owner)
        {
            Holders.Remove(owner);
            Waiters.RemoveAll(waiter => waiter.Owner == owner);
        }
    }
}
