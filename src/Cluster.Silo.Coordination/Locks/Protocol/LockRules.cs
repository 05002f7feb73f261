using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// The rules that lock correctness depends on, one per method. They are separate from the state machine so that the simulation can break
/// each one and verify that the fault is detected.
/// </summary>
internal abstract class LockRules
{
    /// <summary>The production rules.</summary>
    public static LockRules Standard { get; } = new StandardRules();

    /// <summary>Whether a claim is compatible with the current holders.</summary>
    public virtual bool Admits(LockQueue queue, LockClaim claim)
    {
        switch (claim.Mode)
        {
            case LockMode.Permits:
                return queue.PermitsHeld + claim.Terms.Permits <= claim.Terms.Limit;
            case LockMode.Exclusive:
                return queue.Holders.Count == 0;
            default:
                foreach (var holder in queue.Holders)
                {
                    if (LockConflict.Between(holder.Mode, claim.Mode))
                        return false;
                }

                return true;
        }
    }

    public virtual LockClaim? NextWaiter(LinkedList<LockClaim> waiters) => waiters.First?.Value;

    /// <summary>
    /// Chooses a grant's token. Concurrent readers share one token. Otherwise a resource that rejects tokens below the highest it has seen
    /// would reject a reader because another one joined later.
    /// </summary>
    public virtual long Token(LockQueue queue, LockClaim claim, long fresh) =>
        claim.Mode is LockMode.Shared or LockMode.Upgradeable && claim != queue.Upgrading && queue.SharedToken != 0
            ? queue.SharedToken
            : fresh;

    /// <summary>
    /// Whether a new activation may grant from a queue. Until all clients of its predecessor have checked in, one of them may hold a lock
    /// that looks free. Only an exclusively reclaimed lock is sure to have no unknown holder. Even that lock is not granted before
    /// <paramref name="windowOver"/>, so that waiters that reconnect slightly later keep their positions.
    /// </summary>
    public virtual bool MayGrant(LockQueue queue, int awaited, bool windowOver) => awaited == 0 || (queue.IsSettled && windowOver);

    /// <summary>
    /// Whether the shard may confirm a waiter's queue position. It must not while an earlier activation can still grant, because a later
    /// request to that activation could overtake the waiter.
    /// </summary>
    public virtual bool MayConfirmPosition(bool isAlone) => isAlone;

    /// <summary>A granted lease is stored before its caller learns of it, because a successor knows only the stored leases.</summary>
    public virtual LeaseStage StageOfNewLease => LeaseStage.Storing;

    /// <summary>Whether a lease's lock is free without a write. A successor may be renewing any lease that a record lists.</summary>
    public virtual bool MayFreeLease(LeaseStage stage) => stage == LeaseStage.Requested;

    /// <summary>Whether an operation on a link is a duplicate.</summary>
    public virtual bool WasApplied(long number, long appliedThrough) => number <= appliedThrough;

    private sealed class StandardRules : LockRules;
}
