using Cluster.Transactions.Protocol;

namespace Cluster.Locks.Protocol;

/// <summary>
/// A message from a client to a shard. It carries every operation that the shard has not acknowledged, so that losing, repeating or
/// reordering messages does no harm; any message on an open link also renews the session's lease.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockRequest")]
internal sealed record LockRequest
{
    [Id(0)]
    public required int Shard { get; init; }

    /// <summary>The client process.</summary>
    [Id(1)]
    public required Guid Session { get; init; }

    /// <summary>The highest shard epoch that the client has seen; 0 for none.</summary>
    [Id(2)]
    public long Epoch { get; init; }

    /// <summary>Increases each time the client starts a new link with this shard.</summary>
    [Id(3)]
    public required int Link { get; init; }

    /// <summary>The key from the shard's response to the greeting. 0 makes this message a greeting.</summary>
    [Id(4)]
    public long Key { get; init; }

    /// <summary>The send time on the client's clock. The shard echoes it, and the client measures its lease from it.</summary>
    [Id(5)]
    public required TimeSpan Beat { get; init; }

    /// <summary>The number of the first of <see cref="Ops"/> on this link; they count from 1.</summary>
    [Id(6)]
    public long FirstOp { get; init; }

    [Id(7)]
    public LockOp[] Ops { get; init; } = [];

    /// <summary>Events up to this number have arrived.</summary>
    [Id(8)]
    public long EventsThrough { get; init; }

    /// <summary>Where the shard sends its messages to this client.</summary>
    [Id(9)]
    public required string Route { get; init; }

    /// <summary>The client's display name. Sent only with a greeting.</summary>
    [Id(10)]
    public string? Label { get; init; }

    public override string ToString() =>
        $"request s{Shard} e{Epoch} l{Link} {(Key == 0 ? "greeting" : $"{FirstOp}:[{string.Join(", ", Ops)}]")} beat "
        + $"{Beat.TotalMilliseconds:F1} events {EventsThrough}";
}

/// <summary>One operation of a client on a shard.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockOp")]
internal readonly record struct LockOp
{
    [Id(0)]
    public required LockOpKind Kind { get; init; }

    /// <summary>The claim's number. Numbers increase within a session, in request order.</summary>
    [Id(1)]
    public long Claim { get; init; }

    /// <summary>The requested lock and mode, for <see cref="LockOpKind.Acquire"/> and <see cref="LockOpKind.Reclaim"/>.</summary>
    [Id(2)]
    public LockTerms? Terms { get; init; }

    /// <summary>The lock owner's number, for deadlock detection; 0 if there is none.</summary>
    [Id(3)]
    public long Owner { get; init; }

    /// <summary>Refuse rather than queue.</summary>
    [Id(4)]
    public bool NoWait { get; init; }

    /// <summary>Whether to notify the holder when the lock has a waiter.</summary>
    [Id(5)]
    public bool NotifyOnContention { get; init; }

    /// <summary>The number of tokens requested; for an acquisition, 0 means 1.</summary>
    [Id(6)]
    public int Tokens { get; init; }

    /// <summary>The token of a reclaimed holder, 0 for a waiter.</summary>
    [Id(7)]
    public long Token { get; init; }

    /// <summary>
    /// With <see cref="LockOpKind.Reclaim"/>: the waiter's confirmed queue position. With <see cref="LockOpKind.Upgrade"/>: the attempt
    /// number.
    /// </summary>
    [Id(8)]
    public long Ticket { get; init; }

    /// <summary>The display name of <see cref="Owner"/>.</summary>
    [Id(9)]
    public string? OwnerName { get; init; }

    /// <summary>The transaction that requests the lock, if any.</summary>
    [Id(10)]
    public TransactionOrigin? Transaction { get; init; }

    public override string ToString() =>
        $"{Kind} {Claim} {Terms?.Mode} {Terms?.Name} {(Token == 0 ? "" : LockToken.Format(Token))}".TrimEnd();
}

/// <summary>The operations that a client can request. A link's operations are applied in order, exactly once.</summary>
internal enum LockOpKind : byte
{
    /// <summary>Grant the claim, or put it at the end of the queue.</summary>
    Acquire,

    /// <summary>Release a held claim, or remove a waiting one from the queue.</summary>
    Release,

    /// <summary>Turn an upgradeable claim into an exclusive one, before all other waiters.</summary>
    Upgrade,

    /// <summary>Cancel the upgrade, and revert it if it was already granted.</summary>
    CancelUpgrade,

    /// <summary>Hand out more tokens to a holder that uses one for each of its own callers.</summary>
    MoreTokens,

    /// <summary>During check-in, restore a claim from an earlier epoch: a holder if it has a token, otherwise a waiter.</summary>
    Reclaim,

    /// <summary>The end of a check-in: the client has no other claims.</summary>
    CheckedIn,

    /// <summary>The client is done with this shard and has no claims.</summary>
    Close,
}

/// <summary>One client's requests to the shards on one silo, sent as one message.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockBatch")]
internal sealed record LockBatch([property: Id(0)] LockRequest[] Requests);
