using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>The shard's view of a session's claim on a lock. A claim is either a waiter or a holder.</summary>
internal sealed class LockClaim(ShardSession session, long id, LockTerms terms)
{
    public ShardSession Session { get; } = session;

    /// <summary>The claim number that the client assigned.</summary>
    public long Id { get; } = id;

    public LockTerms Terms { get; } = terms;

    public required LockQueue Queue { get; init; }

    public long Owner { get; init; }

    public string? OwnerName { get; init; }

    /// <summary>The transaction that requested the lock, if any.</summary>
    public TransactionOrigin? Transaction { get; init; }

    public bool IsOwned => Owner != 0 || Transaction is not null;

    public bool NotifyOnContention { get; init; }

    public int TokensWanted { get; init; } = 1;

    /// <summary>When it began to wait or to hold, on the shard's clock.</summary>
    public TimeSpan Since { get; set; }

    /// <summary>Orders waiters across all activations, lowest first. 0 if the claim was granted without waiting.</summary>
    public long Ticket { get; set; }

    /// <summary>Whether the waiter's queue position has been sent to its client.</summary>
    public bool IsPositionConfirmed { get; set; }

    /// <summary>The fencing token of a holder, 0 for a waiter.</summary>
    public long Token { get; set; }

    public bool Holds => Token != 0;

    /// <summary>Whether an upgradeable claim has become exclusive.</summary>
    public bool Upgraded { get; set; }

    public long UpgradeAttempt { get; set; }

    public TimeSpan UpgradingSince { get; set; }

    public LockMode Mode => Upgraded ? LockMode.Exclusive : Terms.Mode;

    /// <summary>Whether the claim is waiting for a grant or an upgrade.</summary>
    public bool Waits => Waiting is not null || Queue.Upgrading == this;

    /// <summary>Whether the holder has been notified of a waiter.</summary>
    public bool WasNotifiedOfWaiter { get; set; }

    /// <summary>The link on which the client last reclaimed this claim.</summary>
    public int ConfirmedOn { get; set; }

    /// <summary>The claim's node in the waiter list, so that a canceled wait is removed without a search.</summary>
    public LinkedListNode<LockClaim>? Waiting { get; set; }

    public override string ToString() =>
        $"{Session.Label}/{Id} {Mode} {(Holds ? LockToken.Format(Token) : $"waits at {LockToken.Format(Ticket)}")}";
}
