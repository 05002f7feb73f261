namespace Cluster.Locks.Protocol;

/// <summary>A message from a shard to a client. It carries every event that the client has not acknowledged.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockReply")]
internal sealed record LockReply
{
    [Id(0)]
    public required int Shard { get; init; }

    [Id(1)]
    public required Guid Session { get; init; }

    /// <summary>The sending activation's epoch. A client that has seen a higher epoch ignores the message.</summary>
    [Id(2)]
    public required long Epoch { get; init; }

    [Id(3)]
    public required LockReplyKind Kind { get; init; }

    [Id(4)]
    public int Link { get; init; }

    /// <summary>With <see cref="LockReplyKind.Welcome"/>: the key that later requests on this link must carry.</summary>
    [Id(5)]
    public long Key { get; init; }

    /// <summary>Operations up to this number have been applied.</summary>
    [Id(6)]
    public long OpsThrough { get; init; }

    /// <summary>The newest <see cref="LockRequest.Beat"/> that renewed the lease.</summary>
    [Id(7)]
    public TimeSpan AcknowledgedHeartbeat { get; init; }

    [Id(8)]
    public long FirstEvent { get; init; }

    [Id(9)]
    public LockEvent[] Events { get; init; } = [];

    /// <summary>With <see cref="LockReplyKind.Welcome"/>: how long a lease is on the shard's clock.</summary>
    [Id(10)]
    public TimeSpan Lease { get; init; }

    public override string ToString() =>
        $"reply s{Shard} e{Epoch} l{Link} {Kind} ops {OpsThrough} beat {AcknowledgedHeartbeat.TotalMilliseconds:F1} "
        + $"{FirstEvent}:[{string.Join(", ", Events)}]";
}

internal enum LockReplyKind : byte
{
    /// <summary>Acknowledgements and events of an open link.</summary>
    Stream,

    /// <summary>The response to a greeting.</summary>
    Welcome,

    /// <summary>The shard does not know the link: the session expired, or this is a different activation.</summary>
    Unknown,

    /// <summary>A new activation asks its predecessor's clients to check in.</summary>
    CheckIn,
}

/// <summary>A silo's response to a batch of requests.</summary>
/// <param name="Host">Identifies the silo instance, so that the client learns which shards can share a batch.</param>
/// <param name="Replies">The shards' replies.</param>
/// <param name="Elsewhere">The shards that are not active on this silo. Their requests were not processed.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockBatchReply")]
internal sealed record LockBatchReply(
    [property: Id(0)] Guid Host,
    [property: Id(1)] LockReply[] Replies,
    [property: Id(2)] int[] Elsewhere);
