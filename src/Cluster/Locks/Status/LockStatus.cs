namespace Cluster.Locks;

/// <summary>The status of a lock or semaphore that is in use.</summary>
/// <param name="Name">The name of the lock or semaphore.</param>
/// <param name="IsSemaphore">Whether this is a semaphore. A lock and a semaphore with the same name are unrelated.</param>
/// <param name="Holders">The holders: one exclusive holder, the readers, or the holders of permits.</param>
/// <param name="Waiters">The waiters, in queue order.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockStatus")]
public sealed record LockStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] bool IsSemaphore,
    [property: Id(2)] IReadOnlyList<LockHolderStatus> Holders,
    [property: Id(3)] IReadOnlyList<LockWaiterStatus> Waiters)
{
    /// <summary>Gets a tag of the holders, for <see cref="ClusterLocks.IfMatch"/>.</summary>
    public string ETag => ETags.Of([Name, IsSemaphore, .. Holders.Select(holder => holder.FencingToken).Order()]);
}
