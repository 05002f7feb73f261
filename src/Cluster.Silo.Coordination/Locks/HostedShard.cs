using System.Diagnostics;
using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Messaging;
using Cluster.Silo.Locks.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>
/// Runs one shard activation on a silo: feeds its state machine messages and ticks one at a time, and performs its I/O. Thread-safe,
/// because a shard's messages can arrive through any shard grain on the silo.
/// </summary>
internal sealed partial class HostedShard : ILockShardHost, IAsyncDisposable
{
    private static readonly TimeSpan MaxSleep = TimeSpan.FromMinutes(1);

    /// <summary>Enough for live clients to check in. Waiting for a dead client's lease to expire is too slow for a list.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(2);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly LockShardStorage _storage;
    private readonly LockHost _host;
    private readonly ITimer _timer;
    private readonly Action _ended;
    private LockShard? _shard;
    private LockOutbox? _outbox;
    private TimeSpan _armed = TimeSpan.MaxValue;
    private Task _saving = Task.CompletedTask;
    private bool _isFailing;

    private HostedShard(LockHost host, LockShardStorage storage, Action ended)
    {
        _host = host;
        _storage = storage;
        _ended = ended;
        _timer = host.Time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>
    /// Acquires a new epoch and starts the activation. Calls <paramref name="ended"/> when the activation can no longer serve.
    /// </summary>
    /// <exception cref="InconsistentStateException">Another activation took the epoch at the same time.</exception>
    public static async Task<HostedShard> StartAsync(int index, LockHost host, LockShardStorage storage, Action ended)
    {
        var owner = Guid.NewGuid();
        var last = await storage.ReadForWriteAsync();
        var mine = LockShard.TakeOver(last, owner, host.Times);
        var began = host.Now;
        await storage.WriteAsync(mine);
        host.Logger.Took(index, mine.Epoch, mine.Sessions.Count, last.Claims is not null);
        if (last.IsAfterLoss)
            host.Logger.TookAfterLoss(index, mine.Epoch, mine.LeasesLast);
        if (mine.Epoch > LockToken.MaxEpoch / 2)
            host.Logger.EpochsRunLow(index, mine.Epoch, LockToken.MaxEpoch);

        var hosted = new HostedShard(host, storage, ended);
        hosted.Begin(out var outbox, now =>
            new LockShard(index, mine, last, host.Times, LockRules.Standard, new LockShardSettings(), hosted, began, now));
        outbox.Send(host.Grains);
        return hosted;
    }

    /// <summary>Passes a message to the shard. Returns false if the shard has stopped.</summary>
    public bool Receive(LockRequest request, LockOutbox outbox)
    {
        lock (_gate)
        {
            if (_shard is not { IsStopped: false } shard)
                return false;
            _outbox = outbox;
            shard.Receive(request, _host.Now);
            _outbox = null;
            NotifyWatchers();
            WakeLeaseCalls();
            Arm();
            return true;
        }
    }

    public async Task<LockList> FindAsync(LockFilter filter, int limit)
    {
        await WaitForClientsAsync();
        lock (_gate)
            return _shard!.Find(filter, limit, _host.Now);
    }

    public LockStatistics Count()
    {
        lock (_gate)
            return _shard!.Count();
    }

    public LockBreakRecord[] Breaks()
    {
        lock (_gate)
            return [.. _shard!.Breaks];
    }

    public ShardWaits Waits(bool ofOwners)
    {
        lock (_gate)
            return _shard!.Waits(ofOwners, _host.Now);
    }

    /// <summary>Refuses a deadlock victim's claim, if it is still waiting in this epoch.</summary>
    public void RefuseDeadlocked(long epoch, Guid session, long claim, long upgradeAttempt, string cycle) => Do((shard, now) =>
    {
        if (shard.Epoch == epoch && shard.RefuseDeadlocked(session, claim, upgradeAttempt, cycle, now))
            _host.Logger.Deadlock(shard.Index, cycle);
    });

    /// <summary>Revokes a lock from its holders. Completes once the break is stored, or with null if it is not held.</summary>
    public Task<LockBreakRecord?> BreakAsync(LockKey key, string by, string reason, string? ifMatch)
    {
        var done = new TaskCompletionSource<LockBreakRecord?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Do((shard, now) =>
        {
            if (shard.DescribeHeld(key, now) is { } held && ETags.Differs(ifMatch, held.ETag))
                done.TrySetException(ETags.Changed($"lock {key.Name}"));
            else if (shard.Break(key, by, reason, _host.Time.GetUtcNow(), broken => done.TrySetResult(broken), now) is { } broken)
                _host.Logger.Broken(broken.Name, broken.By, broken.Reason, string.Join(", ", broken.Holders));
            else
                done.TrySetResult(null);
        });
        return done.Task;
    }

    /// <summary>Stops the activation gracefully and stores its state for the successor.</summary>
    public async Task HandOverAsync()
    {
        LockShardRecord record;
        lock (_gate)
        {
            if (_shard is not { IsStopped: false } shard)
                return;
            record = shard.HandOver(_host.Now);
        }

        await _saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await _storage.HandOverAsync(record);
            _host.Logger.HandedOver(_shard!.Index, record.Epoch, record.Claims?.Count ?? 0);
        }
        catch (Exception e)
        {
            // The next activation falls back to crash recovery, which is slower but safe.
            _host.Logger.HandOverFailed(e, _shard!.Index, record.Epoch);
        }
    }

    /// <summary>Stops the shard without a handover. It sends no more messages.</summary>
    public void Abort()
    {
        lock (_gate)
            _shard?.Stop();
        _timer.Dispose();
    }

    void ILockShardHost.Send(string route, LockReply reply) => _outbox!.Add(route, reply);

    // Leave the current grain scheduler: it may belong to another shard's grain, which may deactivate before storage responds.
    void ILockShardHost.Check() => _ = Task.Run(CheckAsync);

    void ILockShardHost.Save(LockShardRecord record) => _saving = Task.Run(() => SaveAsync(record));

    void ILockShardHost.Suspect() => _host.Grains.GetGrain<IDeadlockDetectorGrain>(0).SuspectAsync(_shard!.Index).Ignore();

    void ILockShardHost.Retire() => _ended();

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    /// <summary>After a crash, the shard knows a client's locks only once that client has checked in.</summary>
    private async Task WaitForClientsAsync()
    {
        while (_shard is { Awaited: > 0, IsStopped: false } && Stopwatch.GetElapsedTime(_startedAt) < ListTimeout)
            await Task.Delay(ListTimeout / 100);
    }

    private async Task CheckAsync()
    {
        var began = _host.Now;
        try
        {
            var record = await _storage.ReadAsync();
            Volatile.Write(ref _isFailing, false);
            Do((shard, now) =>
            {
                if (record.Epoch == shard.Epoch && record.Owner == shard.Owner)
                    shard.Checked(began, now);
                else
                    Stop(shard, record.Epoch);
            });
        }
        catch (Exception e)
        {
            Report(e);
            Do((shard, now) => shard.CheckFailed(now));
        }
    }

    private async Task SaveAsync(LockShardRecord record)
    {
        var began = _host.Now;
        try
        {
            await _storage.WriteAsync(record);
            Do((shard, now) => shard.Saved(began, now));
        }
        catch (Exception e)
        {
            Report(e);
            await ResolveFailedWriteAsync();
        }
    }

    /// <summary>
    /// Rereads the record after a failed write. That write or an earlier one may have taken effect, so only the record's epoch and owner
    /// show whether this activation was replaced.
    /// </summary>
    private async Task ResolveFailedWriteAsync()
    {
        try
        {
            var found = await _storage.ReadForWriteAsync();
            Do((shard, now) =>
            {
                if (found.Epoch == shard.Epoch && found.Owner == shard.Owner)
                    shard.SaveFailed(now);
                else
                    Stop(shard, found.Epoch);
            });
        }
        catch (Exception e)
        {
            Report(e);
            Do((shard, now) => shard.SaveFailed(now));
        }
    }

    /// <summary>Logs the first failure since a check last succeeded: the shard tries five times a second.</summary>
    private void Report(Exception failure)
    {
        if (!Interlocked.Exchange(ref _isFailing, true))
            _host.Logger.StorageFailed(failure, _shard!.Index);
    }

    private void Stop(LockShard shard, long successor)
    {
        if (shard.IsStopped)
            return;
        shard.Stop();
        _host.Logger.Replaced(shard.Index, shard.Epoch, successor);
        _ended();
    }

    private void Begin(out LockOutbox outbox, Func<TimeSpan, LockShard> begin)
    {
        outbox = new LockOutbox();
        lock (_gate)
        {
            _outbox = outbox;
            _shard = begin(_host.Now);
            _outbox = null;
            Arm();
        }
    }

    private void Tick() => Do((shard, now) => shard.Tick(now));

    private void Do(Action<LockShard, TimeSpan> action)
    {
        var outbox = new LockOutbox();
        lock (_gate)
        {
            _armed = TimeSpan.MaxValue;
            _outbox = outbox;
            action(_shard!, _host.Now);
            _outbox = null;
            NotifyWatchers();
            WakeLeaseCalls();
            Arm();
        }

        outbox.Send(_host.Grains);
    }

    private void Arm()
    {
        if (_shard!.IsStopped || _shard.NextDeadline >= _armed)
            return;
        _armed = _shard.NextDeadline;
        var sleep = _armed - _host.Now;
        _timer.Change(
            sleep <= TimeSpan.Zero ? TimeSpan.FromMilliseconds(1) : sleep < MaxSleep ? sleep : MaxSleep, Timeout.InfiniteTimeSpan);
    }
}
