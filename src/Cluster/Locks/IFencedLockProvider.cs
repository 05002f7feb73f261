using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>
/// Provides exclusive locks with fencing tokens. The implementations use the cluster (<see cref="ClusterLocks"/>), one machine's memory
/// (<see cref="SharedMemory.SharedMemoryLocks"/>), a folder (<see cref="FileSystem.FileSystemLocks"/>) or a RabbitMQ broker. See
/// docs/coordination/lock-providers.md for a comparison.
/// </summary>
public interface IFencedLockProvider : IDistributedLockProvider
{
    /// <summary>Gets a lock by name. Instances are cheap to create, and all instances with the same name are the same lock.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 512 characters.</exception>
    new IFencedLock CreateLock(string name);
}
