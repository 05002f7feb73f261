using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>
/// A semaphore whose permits are shared by all clients of the cluster. A crashed client's permits are released when its lease expires.
/// </summary>
public sealed class ClusterSemaphore : IDistributedSemaphore
{
    private readonly LockSession _session;
    private readonly LockTerms _terms;

    internal ClusterSemaphore(LockSession session, string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxCount);
        _session = session;
        _terms = new LockTerms(ClusterLocks.Checked(name), LockMode.Permits, Permits: 1, Limit: maxCount);
    }

    /// <inheritdoc/>
    public string Name => _terms.Name;

    /// <summary>Gets the total number of permits. All concurrent users of the semaphore must specify the same number.</summary>
    public int MaxCount => _terms.Limit;

    /// <summary>
    /// Tries to acquire permits. Withdraws the request and returns null if they are not granted within <paramref name="timeout"/>. The
    /// default timeout, zero, tries once.
    /// </summary>
    /// <exception cref="LockRefusedException">The semaphore is in use with a different total number of permits.</exception>
    public ValueTask<LockHandle?> TryAcquireAsync(
        TimeSpan timeout = default, int permits = 1, CancellationToken cancellationToken = default) =>
            _session.TryAcquireAsync(For(permits), sticky: false, timeout, cancellationToken);

    /// <summary>
    /// Acquires permits, all at once. Requests are granted in arrival order, so a small request does not overtake a large one.
    /// </summary>
    /// <exception cref="TimeoutException">
    /// The permits were not granted within <paramref name="timeout"/>. The request is withdrawn.
    /// </exception>
    /// <exception cref="LockRefusedException">The semaphore is in use with a different total number of permits.</exception>
    public ValueTask<LockHandle> AcquireAsync(TimeSpan? timeout = null, int permits = 1, CancellationToken cancellationToken = default) =>
        _session.AcquireAsync(For(permits), sticky: false, timeout, cancellationToken);

    private LockTerms For(int permits)
    {
        if (permits < 1 || permits > MaxCount)
        {
            throw new ArgumentOutOfRangeException(
                nameof(permits), permits, $"The semaphore {Name} has {MaxCount} permits; ask for 1 to {MaxCount}.");
        }
        return permits == 1 ? _terms : _terms with { Permits = permits };
    }

    async ValueTask<IDistributedSynchronizationHandle?> IDistributedSemaphore.TryAcquireAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => TryAcquireAsync(timeout, cancellationToken: cancellationToken)).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle> IDistributedSemaphore.AcquireAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
            await DistributedLockCalls.AskAsync(() => AcquireAsync(timeout, cancellationToken: cancellationToken)).ConfigureAwait(false);

    IDistributedSynchronizationHandle? IDistributedSemaphore.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Ask(() => TryAcquireAsync(timeout, cancellationToken: cancellationToken));

    IDistributedSynchronizationHandle IDistributedSemaphore.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        DistributedLockCalls.Ask(() => AcquireAsync(timeout, cancellationToken: cancellationToken));
}
