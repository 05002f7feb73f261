using System.Collections.Concurrent;
using Cluster.Client;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Layout;

namespace Cluster.Silo.Transactions.Outbox;

/// <summary>
/// Finds the messages of committed transactions. Each silo tracks the nonempty outboxes in its replicas, and calls their
/// <see cref="OutboxGrain"/> until they are empty. An outbox's home calls at once, and the other silos act as a fallback after a delay.
/// </summary>
internal sealed class OutboxDelivery : SiloLoop
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>How long silos other than the home wait before they call.</summary>
    private static readonly TimeSpan FallbackDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Waiting> _waiting = new(StringComparer.Ordinal);
    private readonly ReplicaHosts _hosts;
    private readonly RegisterHomes _homes;
    private readonly IGrainFactory _grains;
    private readonly TimeProvider _time;
    private readonly LoopPause _pause;

    public OutboxDelivery(
        ConvergentReplicas replicas, ReplicaHosts hosts, RegisterHomes homes, IGrainFactory grains, TimeProvider time,
        IFatalErrorHandler fatal)
        : base(fatal)
    {
        (_hosts, _homes, _grains, _time, _pause) = (hosts, homes, grains, time, new LoopPause(TickInterval, time));
        replicas.Learned += OnRegisterChanged;
    }

    /// <summary>Whether this silo knows of no undelivered messages.</summary>
    public bool IsIdle => _waiting.IsEmpty;

    protected override async Task RunAsync(CancellationToken stopping)
    {
        await _pause.WaitForFirstUseAsync(stopping);
        while (true)
        {
            await _pause.WaitAsync(IsIdle ? IdlePause : TickInterval, stopping);
            if (IsIdle)
                continue;
            var homes = _homes.All();
            foreach (var (outbox, waiting) in _waiting)
            {
                var isHome = homes[RegisterShards.Of(outbox)] == _hosts.Local;
                if (waiting.IsDue(_time, isHome ? TimeSpan.Zero : FallbackDelay))
                    _ = DeliverAsync(outbox, waiting, stopping);
            }
        }
    }

    private void OnRegisterChanged(string register, ValueView value)
    {
        if (!register.StartsWith(DecisionRegisters.OutboxPrefix, StringComparison.Ordinal))
            return;
        if (!value.IsPresent)
        {
            _waiting.TryRemove(register, out _);
            return;
        }

        // A delivery that found the outbox empty may remove its entry concurrently.
        Waiting waiting;
        do
        {
            waiting = _waiting.GetOrAdd(register, _ => new Waiting(_time.GetTimestamp()));
            waiting.Change();
        }
        while (!_waiting.TryGetValue(register, out var known) || known != waiting);
        _pause.Signal();
    }

    private async Task DeliverAsync(string outbox, Waiting waiting, CancellationToken stopping)
    {
        var isDone = false;
        try
        {
            var change = waiting.Changes;
            var grain = _grains.GetGrain<IOutboxGrain>(outbox[DecisionRegisters.OutboxPrefix.Length..]);
            var progress = await grain.AdvanceAsync().WaitAsync(stopping);
            isDone = progress != OutboxProgress.Waiting;
            if (progress == OutboxProgress.Empty)
                waiting.Forget(change, () => _waiting.TryRemove(KeyValuePair.Create(outbox, waiting)));
        }
        catch (Exception failure) when (failure is ClusterException or TimeoutException or OrleansException or OperationCanceledException
            || FailoverFilter.IsUndelivered(failure, stopping))
        {
            // The registers have no quorum, or the grain's silo has failed. The next call continues.
        }
        finally
        {
            waiting.End(_time, isDone);
        }
    }

    /// <summary>An outbox that may have messages. Thread-safe.</summary>
    private sealed class Waiting(long since)
    {
        private readonly Lock _gate = new();
        private long _since = since;
        private long _notBefore;
        private TimeSpan _pause;
        private bool _isInFlight;

        public int Changes { get; private set; }

        public void Change()
        {
            lock (_gate)
                Changes++;
        }

        /// <summary>Claims the outbox if a delivery is due. On true, the caller must run the delivery.</summary>
        public bool IsDue(TimeProvider time, TimeSpan after)
        {
            lock (_gate)
            {
                if (_isInFlight || time.GetTimestamp() < _notBefore || time.GetElapsedTime(_since) < after)
                    return false;
                return _isInFlight = true;
            }
        }

        public void End(TimeProvider time, bool isDone)
        {
            lock (_gate)
            {
                _isInFlight = false;
                _pause = isDone ? TimeSpan.Zero
                    : _pause == TimeSpan.Zero ? MinDelay
                    : _pause * 2 < MaxDelay ? _pause * 2
                    : MaxDelay;
                _since = time.GetTimestamp();
                _notBefore = _since + (long)(_pause.TotalSeconds * time.TimestampFrequency);
            }
        }

        /// <summary>Stops tracking an empty outbox, unless it has changed since it was read.</summary>
        public void Forget(int change, Action forget)
        {
            lock (_gate)
            {
                if (Changes == change)
                    forget();
            }
        }
    }
}
