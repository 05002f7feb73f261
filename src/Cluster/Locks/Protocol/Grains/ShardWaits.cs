namespace Cluster.Locks.Protocol;

/// <summary>A snapshot of the holders and waiters in one shard activation.</summary>
/// <param name="Shard">The shard's number.</param>
/// <param name="Epoch">The activation's epoch. Waiters keep their order within an epoch.</param>
/// <param name="Locks">The locks that have waiters.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.ShardWaits")]
internal sealed record ShardWaits(
    [property: Id(0)] int Shard,
    [property: Id(1)] long Epoch,
    [property: Id(2)] ContendedLock[] Locks);
