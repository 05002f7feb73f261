using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>
/// An exclusive, cluster-wide lock. Instances are cheap to create, and all instances with the same name are the same lock.
/// </summary>
/// <example><code>
/// await using var held = await cluster.Locks.Lock("orders/42").AcquireAsync(cancellationToken: cancellationToken);
/// await database.ExecuteAsync(statement, held.FencingToken);
/// </code></example>
public sealed class ClusterLock : IFencedLock
{
    private readonly LockSession _session;
    private readonly LockTerms _terms;

    internal ClusterLock(LockSession session, string name, bool sticky)
    {
        _session = session;
        _terms = new LockTerms(ClusterLocks.Checked(name), LockMode.Exclusive);
        IsSticky = sticky;
    }

    /// <inheritdoc/>
    public string Name => _terms.Name;

    /// <summary>
    /// Gets whether this process keeps the lock between uses until another process requests it. Reacquiring a sticky lock costs no message,
    /// but the other process waits for one extra message. Use it when one process takes the lock most of the time.
    /// </summary>
    public bool IsSticky { get; }

    /// <summary>
    /// Tries to acquire the lock. Withdraws the request and returns null if the lock is not granted within <paramref name="timeout"/>. The
    /// default timeout, zero, tries once.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled. The lock is not held, and the request is withdrawn.</exception>
    /// <exception cref="ClusterUnreachableException">The timeout was zero, and no silo could be reached.</exception>
    public ValueTask<LockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _session.TryAcquireAsync(_terms, IsSticky, timeout, cancellationToken);

    /// <summary>Acquires the lock, waiting behind all earlier requests.</summary>
    /// <exception cref="TimeoutException">The lock was not granted within the timeout. The request is withdrawn.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled. The lock is not held, and the request is withdrawn.</exception>
    public ValueTask<LockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _session.AcquireAsync(_terms, IsSticky, timeout, cancellationToken);

    async ValueTask<IFencedLockHandle?> IFencedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        await TryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

    async ValueTask<IFencedLockHandle> IFencedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        await AcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => TryAcquireAsync(timeout, cancellationToken)).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => AcquireAsync(timeout, cancellationToken)).ConfigureAwait(false);

    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Ask(() => TryAcquireAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Ask(() => AcquireAsync(timeout, cancellationToken));
}
