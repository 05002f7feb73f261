using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>An exclusive lock that issues a fencing token with each grant.</summary>
public interface IFencedLock : IDistributedLock
{
    /// <summary>
    /// Tries to acquire the lock. Withdraws the request and returns null if the lock is not granted within <paramref name="timeout"/>. The
    /// default timeout, zero, tries once.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled. The lock is not held, and the request is withdrawn.</exception>
    new ValueTask<IFencedLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default);

    /// <summary>Acquires the lock. Waits indefinitely if <paramref name="timeout"/> is null.</summary>
    /// <exception cref="TimeoutException">The lock was not granted within <paramref name="timeout"/>. The request is withdrawn.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled. The lock is not held, and the request is withdrawn.</exception>
    new ValueTask<IFencedLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default);
}
