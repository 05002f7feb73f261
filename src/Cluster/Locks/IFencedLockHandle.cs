using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>A handle to an exclusive lock, which is held until the handle is disposed or the lock is lost. Thread-safe.</summary>
public interface IFencedLockHandle : IDistributedSynchronizationHandle
{
    /// <summary>Gets the name of the lock.</summary>
    string Name { get; }

    /// <summary>
    /// Gets the fencing token, which is greater than that of every earlier grant of this name. Pass it to the guarded resource, and have
    /// the resource reject tokens older than the newest it has seen. A holder that was replaced without noticing can then do no harm. See
    /// docs/reference/guarantees.md for the failures across which tokens increase.
    /// </summary>
    long FencingToken { get; }

    /// <summary>
    /// Gets the time at which the lease expires unless it is renewed, in UTC by this process's clock. Null if the lock has no lease, in
    /// which case this process can hold it for as long as the process lives.
    /// </summary>
    DateTimeOffset? LeaseExpiry { get; }

    /// <summary>Gets whether the lock is still held: it is neither released nor lost, and its lease, if any, has not expired.</summary>
    bool IsHeld { get; }

    /// <summary>
    /// Gets a token that is canceled if the lock is lost before the handle is disposed. For a lock that cannot be lost, it is never
    /// canceled.
    /// </summary>
    CancellationToken Lost { get; }
}
