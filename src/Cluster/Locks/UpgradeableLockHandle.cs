using Cluster.Locks.Session;
using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>A handle to a read lock that can become exclusive without being released. The upgrade goes ahead of all waiters.</summary>
public sealed class UpgradeableLockHandle : LockHandle, IDistributedLockUpgradeableHandle
{
    private readonly UnpooledLock _own;

    internal UpgradeableLockHandle(ClientShard shard, UnpooledLock owner, string name, long token)
        : base(shard, owner, name, LockMode.Upgradeable, token) =>
            _own = owner;

    /// <summary>
    /// Tries to upgrade to an exclusive lock, which succeeds once there are no other holders. Returns false and keeps the read lock if
    /// <paramref name="timeout"/> elapses first. The default timeout, zero, tries once. An upgrade issues a new
    /// <see cref="LockHandle.FencingToken"/>.
    /// </summary>
    /// <exception cref="LeaseLostException">The lock was lost.</exception>
    /// <exception cref="DeadlockException">The readers that block the upgrade are waiting for this owner.</exception>
    /// <exception cref="ClusterUnreachableException">
    /// The timeout was zero, and no silo could be reached. The read lock stays held while its lease lasts.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was canceled. The read lock stays held.</exception>
    public async ValueTask<bool> TryUpgradeToWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        LockSession.CheckTimeout(timeout);
        var noWait = timeout == TimeSpan.Zero;
        var session = Shard.Session;
        Task<bool> upgrade;
        using (Shard.Enter())
            upgrade = _own.Upgrade(noWait, session.Now);

        var maxWait = noWait ? session.Options.AnswerTimeout : timeout;
        await ((Task)upgrade).WaitAsync(maxWait, session.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (upgrade.IsCompleted)
            return await upgrade.ConfigureAwait(false);

        bool gaveUp;
        using (Shard.Enter())
            gaveUp = _own.GiveUpUpgrade(session.Now);
        if (!gaveUp)
            return await upgrade.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return noWait
            ? throw new ClusterUnreachableException(
                $"No silo answered within {maxWait} whether the lock {Name} can be made exclusive. "
                + $"It is held as before while its lease lasts.")
            : false;
    }

    /// <summary>Upgrades to an exclusive lock, waiting until there are no other holders.</summary>
    /// <exception cref="TimeoutException">
    /// The upgrade was not granted within <paramref name="timeout"/>. The read lock stays held.
    /// </exception>
    /// <exception cref="LeaseLostException">The lock was lost.</exception>
    /// <exception cref="DeadlockException">The readers that block the upgrade are waiting for this owner.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled. The read lock stays held.</exception>
    public async ValueTask UpgradeToWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        await UpgradeAsync(timeout, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc cref="TryUpgradeToWriteLockAsync"/>
    public bool TryUpgradeToWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        DistributedLockCalls.Wait(() => TryUpgradeToWriteLockAsync(timeout, cancellationToken));

    /// <inheritdoc cref="UpgradeToWriteLockAsync"/>
    public void UpgradeToWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        DistributedLockCalls.Wait(() => UpgradeAsync(timeout, cancellationToken));

    async ValueTask<bool> IDistributedLockUpgradeableHandle.TryUpgradeToWriteLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => TryUpgradeToWriteLockAsync(timeout, cancellationToken)).ConfigureAwait(false);

    async ValueTask IDistributedLockUpgradeableHandle.UpgradeToWriteLockAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        await DistributedLockCalls.AskAsync(() => UpgradeAsync(timeout, cancellationToken)).ConfigureAwait(false);

    bool IDistributedLockUpgradeableHandle.TryUpgradeToWriteLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Ask(() => TryUpgradeToWriteLockAsync(timeout, cancellationToken));

    void IDistributedLockUpgradeableHandle.UpgradeToWriteLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Ask(() => UpgradeAsync(timeout, cancellationToken));

    private async ValueTask<bool> UpgradeAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        await TryUpgradeToWriteLockAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ? true
            : throw new TimeoutException($"The lock {Name} could not be made exclusive within {timeout}. It is held as before.");
}
