namespace Cluster.Locks.Protocol;

/// <summary>A lock that has waiters. They are listed in grant order, so an upgrading holder comes first.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.ContendedLock")]
internal sealed record ContendedLock(
    [property: Id(0)] LockKey Key,
    [property: Id(1)] Contender[] Holders,
    [property: Id(2)] Contender[] Waiters);
