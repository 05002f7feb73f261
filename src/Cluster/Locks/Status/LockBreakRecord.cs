namespace Cluster.Locks;

/// <summary>An audit trail entry for a broken lock. Each shard keeps its latest 100 entries.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="IsSemaphore">Whether the entry is for a semaphore.</param>
/// <param name="Through">The highest fencing token affected. Holders with tokens up to this one lost the lock.</param>
/// <param name="At">The time at which the lock was broken, in UTC by the silo's clock.</param>
/// <param name="By">The person who broke the lock.</param>
/// <param name="Reason">The reason that the person gave.</param>
/// <param name="Holders">The client processes that held the lock.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockBreakRecord")]
public sealed record LockBreakRecord(
    [property: Id(0)] string Name,
    [property: Id(1)] bool IsSemaphore,
    [property: Id(2)] long Through,
    [property: Id(3)] DateTimeOffset At,
    [property: Id(4)] string By,
    [property: Id(5)] string Reason,
    [property: Id(6)] IReadOnlyList<string> Holders);
