namespace Cluster.Locks;

/// <summary>The locks and semaphores that match a <see cref="LockFilter"/>.</summary>
/// <param name="Locks">The first matches in name order, up to the requested limit.</param>
/// <param name="Total">The total number of matches.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockList")]
public sealed record LockList([property: Id(0)] IReadOnlyList<LockStatus> Locks, [property: Id(1)] int Total);
