using Cluster.Locks.Local;

namespace Cluster.Locks.FileSystem;

/// <summary>A handle to a lock in a folder. It renews the lease until the lock is released or lost.</summary>
internal sealed class FileLockHandle : FencedLockHandle
{
    private readonly FileSystemLocks _locks;
    private readonly FileLockGrant _grant;
    private readonly CancellationTokenSource _ended = new();
    private readonly ITimer _leaseEnd;

    public FileLockHandle(FileSystemLocks locks, string name, FileLockGrant grant, LocalTurn turn) : base(name, grant.Token, turn)
    {
        _locks = locks;
        _grant = grant;

        // Expiry has its own timer, because a renewal can hang in the file system.
        _leaseEnd = locks.Time.CreateTimer(_ => CheckLeaseExpiry(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _leaseEnd.Change(UntilNextCheck, Timeout.InfiniteTimeSpan);
        _ = RenewAsync();
    }

    public override DateTimeOffset? LeaseExpiry => _locks.Time.GetUtcNow() + (_grant.HeldUntil - _locks.Now);

    protected override bool IsWithinLease => _grant.IsHeld;

    private TimeSpan UntilNextCheck => LeaseClock.NextCheckDelay(_grant.HeldUntil - _locks.Now);

    protected override async ValueTask ReleaseAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await Task.Run(_grant.Release).ConfigureAwait(false);
    }

    private async Task StopAsync()
    {
        await _leaseEnd.DisposeAsync().ConfigureAwait(false);
        await _ended.CancelAsync().ConfigureAwait(false);
    }

    private async Task RenewAsync()
    {
        while (true)
        {
            await Task.Delay(_locks.Options.Lease / 3, _locks.Time, _ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_ended.IsCancellationRequested)
                return;
            try
            {
                if (!await Task.Run(_grant.Renew).ConfigureAwait(false))
                {
                    await LoseAsync("another process holds it").ConfigureAwait(false);
                    return;
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _locks.Logger.NotRenewed(e, Name, FencingToken); // retried until the lease expires
            }
        }
    }

    private void CheckLeaseExpiry()
    {
        if (_grant.IsHeld)
            _leaseEnd.Change(UntilNextCheck, Timeout.InfiniteTimeSpan);
        else
            _ = LoseAsync("its lease has expired");
    }

    private async Task LoseAsync(string why)
    {
        if (MarkLost(_locks.Logger))
            _locks.Logger.Lost(Name, FencingToken, why);
        await StopAsync().ConfigureAwait(false);
    }
}
