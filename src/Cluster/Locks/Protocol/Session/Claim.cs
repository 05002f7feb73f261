using Cluster.Transactions.Protocol;

namespace Cluster.Locks.Protocol;

/// <summary>The client's state for one lock request, from the request until the release.</summary>
internal sealed class Claim(long id, LockTerms terms, IClaimListener listener)
{
    /// <summary>Unique and increasing within the session.</summary>
    public long Id { get; } = id;

    public LockTerms Terms { get; } = terms;

    public IClaimListener Listener { get; } = listener;

    /// <summary>The lock owner's number, for deadlock detection; 0 if there is none.</summary>
    public long Owner { get; init; }

    public string? OwnerName { get; init; }

    /// <summary>The transaction that requests the lock, if any.</summary>
    public TransactionOrigin? Transaction { get; init; }

    /// <summary>Refuse rather than queue.</summary>
    public bool NoWait { get; init; }

    /// <summary>Whether the shard should notify the holder when the lock has a waiter.</summary>
    public bool NotifyOnContention { get; init; }

    public int TokensWanted { get; init; } = 1;

    public ClaimState State { get; internal set; }

    /// <summary>The fencing token, or 0 before the grant.</summary>
    public long Token { get; internal set; }

    /// <summary>The number of consecutive tokens issued with the grant, starting at <see cref="Token"/>.</summary>
    public int Tokens { get; internal set; }

    /// <summary>The number of further tokens that were requested and have not arrived. A reopened link requests them again.</summary>
    public int PendingTokens { get; internal set; }

    /// <summary>The queue position, or 0 until the shard confirms one.</summary>
    public long Ticket { get; internal set; }

    /// <summary>Whether an upgrade is pending.</summary>
    public bool Upgrading { get; internal set; }

    /// <summary>Numbers the upgrade attempts, so that responses to earlier attempts can be ignored.</summary>
    public long UpgradeAttempt { get; internal set; }

    /// <summary>The sequence number of the upgrade operation on the current link.</summary>
    public long UpgradeOp { get; internal set; }

    /// <summary>The claim was upgradeable and is exclusive now.</summary>
    public bool Upgraded { get; internal set; }

    /// <summary>The held or requested mode.</summary>
    public LockMode Mode => Upgraded ? LockMode.Exclusive : Terms.Mode;

    public override string ToString() => $"claim {Id} {State} {Mode} {Terms.Name} {(Token == 0 ? "" : LockToken.Format(Token))}".TrimEnd();
}
