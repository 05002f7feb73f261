using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>
/// A distributed counter that callers can wait on until it reaches zero. It corresponds to Redisson's <c>RCountDownLatch</c> and
/// Hazelcast's <c>ICountDownLatch</c>. At zero, the latch stays open until its count is set again.
/// </summary>
/// <remarks>
/// <para>A countdown is in grain storage when the call returns, and survives any crash. A call that is retried because its reply was lost
/// counts once.</para>
/// <para>The latch does not detect a process that crashes before it counts down. Wait with a timeout, or use a
/// <see cref="ClusterBarrier"/>, which detects the crash.</para>
/// </remarks>
public sealed class ClusterCountDownLatch
{
    /// <summary>The maximum count. The latch stores each countdown, so that none counts twice.</summary>
    public const int MaxCount = 10_000;

    private readonly LockSession _session;

    internal ClusterCountDownLatch(LockSession session, string name)
    {
        _session = session;
        Name = ClusterLocks.Checked(name);
    }

    /// <summary>Gets the name of the latch. A lock with the same name is unrelated.</summary>
    public string Name { get; }

    private ICountDownLatchGrain Grain => _session.Grains.GetGrain<ICountDownLatchGrain>(Name);

    /// <summary>
    /// Sets the count to a value from 1 to <see cref="MaxCount"/> if it is currently zero. Otherwise returns false and changes nothing.
    /// </summary>
    public async Task<bool> TrySetCountAsync(int count, CancellationToken cancellationToken = default)
    {
        if (count is < 1 or > MaxCount)
            throw new ArgumentOutOfRangeException(nameof(count), count, $"The count of a latch must be 1 to {MaxCount}.");
        return await Grain.TrySetCountAsync(Guid.NewGuid(), count).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Decrements the count and returns the remaining count. Does nothing if the count is zero or was never set.</summary>
    public async Task<int> CountDownAsync(CancellationToken cancellationToken = default) =>
        await Grain.CountDownAsync(Guid.NewGuid()).WaitAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Gets the current count.</summary>
    public async Task<int> GetCountAsync(CancellationToken cancellationToken = default) =>
        await Grain.GetCountAsync().WaitAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Waits until the count is zero. Returns false if <paramref name="timeout"/> elapses first. A zero timeout checks once.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async Task<bool> TryWaitAsync(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        if (timeout == TimeSpan.Zero)
            return await GetCountAsync(cancellationToken).ConfigureAwait(false) == 0;
        using var deadline = new WaitDeadline(_session.Time, timeout, cancellationToken);
        LatchNews? news = null;
        do
        {
            var round = news?.Round ?? 0;
            news = await deadline.AskAsync(() => Grain.WaitAsync(round)).ConfigureAwait(false);
        }
        while (news is { IsOpen: false });
        return news is not null;
    }

    /// <summary>Waits until the count is zero, by default indefinitely. Keeps waiting while the cluster is unreachable.</summary>
    /// <exception cref="TimeoutException">The count did not reach zero within <paramref name="timeout"/>.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async Task WaitAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        if (!await TryWaitAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))
            throw new TimeoutException($"The latch {Name} did not reach zero within {timeout}.");
    }
}
