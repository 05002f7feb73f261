using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>
/// A lock that many readers or one writer can hold. Requests are granted in arrival order: a reader queues behind a waiting writer, so
/// neither readers nor writers starve. The write lock is the same lock as the <see cref="ClusterLock"/> with the same name.
/// </summary>
public sealed class ClusterReaderWriterLock : IDistributedUpgradeableReaderWriterLock
{
    private readonly LockSession _session;
    private readonly LockTerms _read;
    private readonly LockTerms _upgradeable;
    private readonly LockTerms _write;

    internal ClusterReaderWriterLock(LockSession session, string name)
    {
        _session = session;
        _read = new LockTerms(ClusterLocks.Checked(name), LockMode.Shared);
        _upgradeable = _read with { Mode = LockMode.Upgradeable };
        _write = _read with { Mode = LockMode.Exclusive };
    }

    /// <inheritdoc/>
    public string Name => _read.Name;

    /// <summary>
    /// Tries to acquire the lock for reading. Withdraws the request and returns null if the lock is not granted within
    /// <paramref name="timeout"/>. The default timeout, zero, tries once.
    /// </summary>
    public ValueTask<LockHandle?> TryAcquireReadLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _session.TryAcquireAsync(_read, sticky: false, timeout, cancellationToken);

    /// <summary>Acquires the lock for reading.</summary>
    /// <exception cref="TimeoutException">The lock was not granted within <paramref name="timeout"/>. The request is withdrawn.</exception>
    public ValueTask<LockHandle> AcquireReadLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _session.AcquireAsync(_read, sticky: false, timeout, cancellationToken);

    /// <summary>
    /// Tries to acquire a read lock that can be upgraded to a write lock. Withdraws the request and returns null if the lock is not granted
    /// within <paramref name="timeout"/>. The default timeout, zero, tries once.
    /// </summary>
    public async ValueTask<UpgradeableLockHandle?> TryAcquireUpgradeableReadLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
            (UpgradeableLockHandle?)await _session.TryAcquireAsync(_upgradeable, sticky: false, timeout, cancellationToken)
                .ConfigureAwait(false);

    /// <summary>Acquires a read lock that can be upgraded to a write lock.</summary>
    /// <exception cref="TimeoutException">The lock was not granted within <paramref name="timeout"/>. The request is withdrawn.</exception>
    public async ValueTask<UpgradeableLockHandle> AcquireUpgradeableReadLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
            (UpgradeableLockHandle)await _session.AcquireAsync(_upgradeable, sticky: false, timeout, cancellationToken)
                .ConfigureAwait(false);

    /// <summary>
    /// Tries to acquire the lock for writing. Withdraws the request and returns null if the lock is not granted within
    /// <paramref name="timeout"/>. The default timeout, zero, tries once.
    /// </summary>
    public ValueTask<LockHandle?> TryAcquireWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _session.TryAcquireAsync(_write, sticky: false, timeout, cancellationToken);

    /// <summary>Acquires the lock for writing.</summary>
    /// <exception cref="TimeoutException">The lock was not granted within <paramref name="timeout"/>. The request is withdrawn.</exception>
    public ValueTask<LockHandle> AcquireWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _session.AcquireAsync(_write, sticky: false, timeout, cancellationToken);

    async ValueTask<IDistributedSynchronizationHandle?> IDistributedReaderWriterLock.TryAcquireReadLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => TryAcquireReadLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle> IDistributedReaderWriterLock.AcquireReadLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => AcquireReadLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    IDistributedSynchronizationHandle? IDistributedReaderWriterLock.TryAcquireReadLock(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            DistributedLockCalls.Ask(() => TryAcquireReadLockAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle IDistributedReaderWriterLock.AcquireReadLock(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            DistributedLockCalls.Ask(() => AcquireReadLockAsync(timeout, cancellationToken));

    async ValueTask<IDistributedSynchronizationHandle?> IDistributedReaderWriterLock.TryAcquireWriteLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => TryAcquireWriteLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle> IDistributedReaderWriterLock.AcquireWriteLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => AcquireWriteLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    IDistributedSynchronizationHandle? IDistributedReaderWriterLock.TryAcquireWriteLock(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            DistributedLockCalls.Ask(() => TryAcquireWriteLockAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle IDistributedReaderWriterLock.AcquireWriteLock(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            DistributedLockCalls.Ask(() => AcquireWriteLockAsync(timeout, cancellationToken));

    async ValueTask<IDistributedLockUpgradeableHandle?> IDistributedUpgradeableReaderWriterLock.TryAcquireUpgradeableReadLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        await DistributedLockCalls.AskAsync(() => TryAcquireUpgradeableReadLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    async ValueTask<IDistributedLockUpgradeableHandle> IDistributedUpgradeableReaderWriterLock.AcquireUpgradeableReadLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        await DistributedLockCalls.AskAsync(() => AcquireUpgradeableReadLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    IDistributedLockUpgradeableHandle? IDistributedUpgradeableReaderWriterLock.TryAcquireUpgradeableReadLock(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            DistributedLockCalls.Ask(() => TryAcquireUpgradeableReadLockAsync(timeout, cancellationToken));

    IDistributedLockUpgradeableHandle IDistributedUpgradeableReaderWriterLock.AcquireUpgradeableReadLock(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            DistributedLockCalls.Ask(() => AcquireUpgradeableReadLockAsync(timeout, cancellationToken));
}
