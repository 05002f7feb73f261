using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>A participant in a barrier. Dispose it to leave the barrier. Not safe for concurrent use.</summary>
public sealed class BarrierParticipant : IAsyncDisposable
{
    private readonly LockSession _session;
    private readonly Guid _id;
    private readonly LockHandle _life;
    private int _isDisposed;
    private long _attempt;

    internal BarrierParticipant(LockSession session, ClusterBarrier barrier, Guid id, long phase, LockHandle life)
    {
        _session = session;
        _id = id;
        _life = life;
        Barrier = barrier;
        Phase = phase;
    }

    /// <summary>Gets the barrier that this participant joined.</summary>
    public ClusterBarrier Barrier { get; }

    /// <summary>Gets this participant's current phase. A barrier's phase numbers only increase.</summary>
    public long Phase { get; private set; }

    private IBarrierGrain Grain => _session.Grains.GetGrain<IBarrierGrain>(Barrier.Name);

    /// <summary>
    /// Signals that this participant has finished the phase, and waits for all other participants. Returns the number of the next phase.
    /// </summary>
    /// <exception cref="BarrierBrokenException">A participant was lost, or the barrier was reset.</exception>
    /// <exception cref="TimeoutException">
    /// Not all participants finished the phase within <paramref name="timeout"/>. The signal is withdrawn, and this participant can try
    /// again.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The call was canceled. The signal is withdrawn, and this participant can try again.
    /// </exception>
    public async Task<long> SignalAndWaitAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
        var attempt = ++_attempt;
        try
        {
            using var deadline = new WaitDeadline(_session.Time, timeout ?? Timeout.InfiniteTimeSpan, cancellationToken);
            while (await deadline.AskAsync(() => Grain.SignalAsync(_id, Phase, attempt)).ConfigureAwait(false) is { } news)
            {
                if (Passed(news))
                    return Phase;
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            if (await WithdrawAsync().ConfigureAwait(false))
                return Phase;
            throw;
        }

        return await WithdrawAsync().ConfigureAwait(false)
            ? Phase
            : throw new TimeoutException(
                $"Not all {Barrier.Participants} participants have reached the end of phase {Phase} of the barrier "
                + $"{Barrier.Name} within {timeout}.");
    }

    /// <summary>
    /// Leaves the barrier, so that another participant can join. The others keep waiting for the full number of participants.
    /// </summary>
    /// <exception cref="OutcomeUnknownException">
    /// The barrier may not have received the call, so the others may see this participant as lost.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">
    /// The barrier could not be reached, so the others may see this participant as lost.
    /// </exception>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        try
        {
            await Grain.LeaveAsync(_id).ConfigureAwait(false);
        }
        finally
        {
            await _life.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Withdraws the signal. Returns true if the phase completed first.</summary>
    private async Task<bool> WithdrawAsync() => Passed(await Grain.WithdrawAsync(_id, Phase, _attempt).ConfigureAwait(false));

    private bool Passed(BarrierNews news)
    {
        if (news.Standing != BarrierStanding.Intact)
            throw new BarrierBrokenException($"The barrier {Barrier.Name} is broken: {news.Detail}.");
        if (news.Phase <= Phase)
            return false;
        Phase = news.Phase;
        return true;
    }
}
