using Cluster.Locks.Local;

namespace Cluster.Locks.RabbitMq;

/// <summary>
/// A held lock. It is lost when its channel ends, or when the broker does not confirm within the lease that it still serves this process.
/// </summary>
internal sealed class RabbitMqLockHandle : FencedLockHandle
{
    /// <summary>Well below the 30 minutes for which a broker lets a message stay unacknowledged by default.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(10);

    private readonly RabbitMqLocks _locks;
    private readonly LockChannel _channel;
    private readonly TimeSpan _lease;
    private readonly CancellationTokenSource _ended = new();
    private readonly ITimer _leaseEnd;
    private long _served;

    public RabbitMqLockHandle(RabbitMqLocks locks, LockChannel channel, string name, LocalTurn turn, long served)
        : base(name, channel.Token, turn)
    {
        _locks = locks;
        _channel = channel;
        _lease = channel.Heartbeat;
        _served = served;
        _leaseEnd = locks.Time.CreateTimer(_ => CheckLeaseExpiry(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _leaseEnd.Change(UntilNextCheck, Timeout.InfiniteTimeSpan);
        _ = HoldAsync();
        _ = AskAsync();
    }

    public override DateTimeOffset? LeaseExpiry => _locks.Time.GetUtcNow() + (_lease - SinceServed);

    protected override bool IsWithinLease => SinceServed < _lease;

    private TimeSpan SinceServed => _locks.Time.GetElapsedTime(Volatile.Read(ref _served));

    private TimeSpan UntilNextCheck => LeaseClock.NextCheckDelay(_lease - SinceServed);

    protected override async ValueTask ReleaseAsync() => await StopAsync().ConfigureAwait(false);

    private async Task StopAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        await _leaseEnd.DisposeAsync().ConfigureAwait(false);
        await _channel.DisposeAsync().ConfigureAwait(false);
    }

    private async Task HoldAsync() => await LoseAsync(await _channel.HoldAsync(OnServed).ConfigureAwait(false)).ConfigureAwait(false);

    private void OnServed(long moment)
    {
        // A late answer must not revive a lease that has ended. Answers can arrive out of order.
        if (IsWithinLease && moment > Volatile.Read(ref _served))
            Volatile.Write(ref _served, moment);
    }

    private async Task AskAsync()
    {
        for (var refreshed = _locks.Time.GetTimestamp(); ;)
        {
            await Task.Delay(_lease / 3, _locks.Time, _ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_ended.IsCancellationRequested)
                return;
            using var timeout = new CancellationTokenSource(_lease / 3, _locks.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _ended.Token);
            try
            {
                await _channel.AskAsync(_locks.Time, either.Token).ConfigureAwait(false);
                if (_locks.Time.GetElapsedTime(refreshed) > RefreshInterval)
                {
                    await _channel.RefreshAsync(either.Token).ConfigureAwait(false);
                    refreshed = _locks.Time.GetTimestamp();
                }
            }
            catch (Exception e) when (e is OperationCanceledException || BrokerFailure.Is(e))
            {
                if (_ended.IsCancellationRequested)
                    return;
                _locks.Logger.NotRenewed(e, Name, FencingToken); // the lock is lost when the channel or the lease ends
            }
        }
    }

    private void CheckLeaseExpiry()
    {
        if (IsWithinLease)
            _leaseEnd.Change(UntilNextCheck, Timeout.InfiniteTimeSpan);
        else
            _ = LoseAsync("the broker did not confirm within the lease that this process still holds it");
    }

    private async Task LoseAsync(string why)
    {
        if (!MarkLost(_locks.Logger))
            return;
        _locks.Logger.Lost(Name, FencingToken, why);
        await StopAsync().ConfigureAwait(false);
    }
}
