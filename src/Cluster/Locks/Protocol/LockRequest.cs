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

    /// <summary>The newest epoch of the shard that the client has heard of; 0 for none.</summary>
    [Id(2)]
    public long Epoch { get; init; }

    /// <summary>Rises each time the client starts over with this shard.</summary>
    [Id(3)]
    public required int Link { get; init; }

    /// <summary>What the shard answered to the greeting; 0 makes this message a greeting.</summary>
    [Id(4)]
    public long Key { get; init; }

    /// <summary>The client's clock when it sent this. The shard sends it back, and the lease is counted from it.</summary>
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

    /// <summary>How people know the client; with a greeting.</summary>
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

    /// <summary>The number of the claim, unique and rising within its session: the order in which the client made its requests.</summary>
    [Id(1)]
    public long Claim { get; init; }

    /// <summary>What is asked for; with <see cref="LockOpKind.Acquire"/> and <see cref="LockOpKind.Reclaim"/>.</summary>
    [Id(2)]
    public LockTerms? Terms { get; init; }

    /// <summary>Whoever both holds and waits, for finding deadlocks; 0 when nobody said.</summary>
    [Id(3)]
    public long Owner { get; init; }

    /// <summary>Refuse rather than queue.</summary>
    [Id(4)]
    public bool NoWait { get; init; }

    /// <summary>Tell the holder when somebody waits for it.</summary>
    [Id(5)]
    public bool TellWanted { get; init; }

    /// <summary>How many tokens an acquisition is to be given; 0 means 1.</summary>
    [Id(6)]
    public int Tokens { get; init; }

    /// <summary>The token of a reclaimed holder, 0 for a waiter.</summary>
    [Id(7)]
    public long Token { get; init; }

    /// <summary>
    /// With <see cref="LockOpKind.Reclaim"/>: the place in the queue that the waiter was told. With <see cref="LockOpKind.Upgrade"/>: which
    /// attempt it is.
    /// </summary>
    [Id(8)]
    public long Ticket { get; init; }

    /// <summary>How people know <see cref="Owner"/>.</summary>
    [Id(9)]
    public string? OwnerName { get; init; }

    /// <summary>The transaction whose code asks; null when there is none.</summary>
    [Id(10)]
    public TransactionOrigin? Transaction { get; init; }

    public override string ToString() =>
        $"{Kind} {Claim} {Terms?.Mode} {Terms?.Name} {(Token == 0 ? "" : LockToken.Format(Token))}".TrimEnd();
}

/// <summary>What a client asks of a shard. Operations of one link are applied in order, each exactly once.</summary>
internal enum LockOpKind : byte
{
    /// <summary>Grant the claim, or put it at the end of the queue.</summary>
    Acquire,

    /// <summary>End the claim, whether it holds or waits: a cancelled wait leaves nothing behind.</summary>
    Release,

    /// <summary>Turn an upgradeable claim into an exclusive one, before all other waiters.</summary>
    Upgrade,

    /// <summary>Stop waiting for the upgrade; an upgrade already granted is taken back.</summary>
    CancelUpgrade,

    /// <summary>Hand out more tokens to a holder that uses one for each of its own callers.</summary>
    MoreTokens,

    /// <summary>Part of a check-in: the client has this claim from an earlier epoch; with a token it holds, without it waits.</summary>
    Reclaim,

    /// <summary>The end of a check-in: the client has no other claims.</summary>
    CheckedIn,

    /// <summary>The client is done with this shard and has no claims.</summary>
    Close,
}

/// <summary>What one client says to all shards on one silo, in one message.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockBatch")]
internal sealed record LockBatch([property: Id(0)] LockRequest[] Requests);
