using Medallion.Threading;

namespace Cluster.Locks.Local;

/// <summary>
/// The base class for locks of providers outside the cluster. A process's callers queue locally, and only the first competes with other
/// processes.
/// </summary>
internal abstract class FencedLock(string name, LocalTurns turns, TimeProvider time) : IFencedLock
{
    public string Name { get; } = ClusterLocks.Checked(name);

    protected TimeProvider Time => time;

    public async ValueTask<IFencedLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var deadline = new Deadline(timeout, time);
        if (await turns.TryEnterAsync(Name, deadline, cancellationToken).ConfigureAwait(false) is not { } turn)
            return null;

        // The handle takes ownership of the turn, and ends it when the lock is released or lost.
        FencedLockHandle? handle = null;
        try
        {
            handle = await TakeAsync(turn, deadline, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (handle is null)
                turn.Leave();
        }

        return handle;
    }

    public async ValueTask<IFencedLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
        ?? throw new TimeoutException(
            $"The lock {Name} was not granted within {timeout}. The request is withdrawn: it will not be granted later.");

    async ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            await TryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            await AcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Wait(() => TryAcquireAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Wait(() => AcquireAsync(timeout, cancellationToken));

    /// <summary>
    /// Acquires the underlying lock, or returns null at the deadline. An implementation that returns null or throws must leave no grant or
    /// request outstanding.
    /// </summary>
    protected abstract ValueTask<FencedLockHandle?> TakeAsync(LocalTurn turn, Deadline deadline, CancellationToken cancellationToken);
}
