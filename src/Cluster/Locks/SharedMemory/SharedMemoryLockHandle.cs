using Cluster.Locks.Local;

namespace Cluster.Locks.SharedMemory;

/// <summary>A handle to a lock in shared memory. The lock cannot be revoked from a live process, so it has no lease.</summary>
internal sealed class SharedMemoryLockHandle(SharedMemoryLocks locks, SharedLockPage page, long token, LocalTurn turn)
    : FencedLockHandle(page.Name, token, turn)
{
    public SharedLockPage Page => page;

    public override DateTimeOffset? LeaseExpiry => null;

    protected override ValueTask ReleaseAsync()
    {
        locks.Release(this);
        return ValueTask.CompletedTask;
    }
}
