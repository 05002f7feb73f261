namespace Cluster.Locks.Protocol;

/// <summary>A message from a shard to a client. It carries every event that the client has not acknowledged.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockReply")]
internal sealed record LockReply
{
    [Id(0)]
    public required int Shard { get; init; }

    [Id(1)]
    public required Guid Session { get; init; }

    /// <summary>The epoch of the activation that speaks. A client that has heard of a newer one does not listen.</summary>
    [Id(2)]
    public required long Epoch { get; init; }

    [Id(3)]
    public required LockReplyKind Kind { get; init; }

    [Id(4)]
    public int Link { get; init; }

    /// <summary>With <see cref="LockReplyKind.Welcome"/>: what further messages on this link must name.</summary>
    [Id(5)]
    public long Key { get; init; }

    /// <summary>Operations up to this number have been applied.</summary>
    [Id(6)]
    public long OpsThrough { get; init; }

    /// <summary>The newest <see cref="LockRequest.Beat"/> that renewed the lease.</summary>
    [Id(7)]
    public TimeSpan HeardBeat { get; init; }

    [Id(8)]
    public long FirstEvent { get; init; }

    [Id(9)]
    public LockEvent[] Events { get; init; } = [];

    /// <summary>With <see cref="LockReplyKind.Welcome"/>: how long a lease is on the shard's clock.</summary>
    [Id(10)]
    public TimeSpan Lease { get; init; }

    public override string ToString() =>
        $"reply s{Shard} e{Epoch} l{Link} {Kind} ops {OpsThrough} beat {HeardBeat.TotalMilliseconds:F1} "
        + $"{FirstEvent}:[{string.Join(", ", Events)}]";
}

/// <summary>What a message from a shard is about.</summary>
internal enum LockReplyKind : byte
{
    /// <summary>Acknowledgements and events of an open link.</summary>
    Stream,

    /// <summary>The answer to a greeting.</summary>
    Welcome,

    /// <summary>The shard knows no such link: the session ran out, or this is another activation.</summary>
    Unknown,

    /// <summary>A new activation asks its predecessor's clients to check in.</summary>
    CheckIn,
}

/// <summary>What the shards of one silo answer.</summary>
/// <param name="Host">Names the silo's present life, so that the client knows which shards it reaches by one message.</param>
/// <param name="Replies">The answers.</param>
/// <param name="Elsewhere">Shards that are not active on this silo: their requests were not looked at.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockBatchReply")]
internal sealed record LockBatchReply(
    [property: Id(0)] Guid Host,
    [property: Id(1)] LockReply[] Replies,
    [property: Id(2)] int[] Elsewhere);
