using System.Collections.Concurrent;
using Cluster.Messaging;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Sagas.Hosting;
using Cluster.Transactions.Registers;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Outbox;

/// <summary>
/// Delivers the messages of committed transactions. Each silo tracks the nonempty outboxes in its replicas. An outbox's home delivers the
/// messages, and the other silos act as a fallback after a delay. The quorum read of an outbox waits for the decision of any transaction
/// that is about to write it, so it returns only committed messages. A message is removed after its handler succeeds, so a crash in between
/// causes redelivery.
/// </summary>
internal sealed class OutboxDelivery : SiloLoop
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>How long silos other than the home wait before they deliver.</summary>
    private static readonly TimeSpan FallbackDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan HandlerTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Waiting> _waiting = new(StringComparer.Ordinal);
    private readonly ReplicaHosts _hosts;
    private readonly RegisterHomes _homes;
    private readonly ClusterRegisters _registers;
    private readonly OutboxRoutes _routes;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LoopPause _pause;

    public OutboxDelivery(
        ConvergentReplicas replicas, ReplicaHosts hosts, RegisterHomes homes, ClusterRegisters registers, OutboxRoutes routes,
        TimeProvider time, ILogger<OutboxDelivery> logger, IFatalErrorHandler fatal)
        : base(fatal)
    {
        (_hosts, _homes, _registers, _routes, _time, _logger, _pause) =
            (hosts, homes, registers, routes, time, logger, new LoopPause(TickInterval, time));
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
            var register = new Register<OutgoingMessage[]>(_registers, outbox, RegisterDurability.Durable);
            var found = await register.ReadAsync(cancellationToken: stopping);
            if (found.Value is not { Length: > 0 } messages)
            {
                isDone = true;
                waiting.Forget(change, () => _waiting.TryRemove(KeyValuePair.Create(outbox, waiting)));
                return;
            }

            var taken = new HashSet<string>(StringComparer.Ordinal);
            foreach (var message in messages)
            {
                if (await TryDeliverAsync(message, waiting.IsFirstTry, stopping))
                    taken.Add(message.Key);
            }

            if (taken.Count > 0)
                await RemoveAsync(register, found, taken, stopping);
            isDone = taken.Count == messages.Length;
        }
        catch (Exception failure) when (failure is ClusterException or TimeoutException
            || (failure is OperationCanceledException && stopping.IsCancellationRequested))
        {
            // Messages that were delivered but not removed are delivered again.
        }
        finally
        {
            waiting.End(_time, isDone);
        }
    }

    private async Task<bool> TryDeliverAsync(OutgoingMessage message, bool isFirstTry, CancellationToken stopping)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var timer = Cancellations.After(HandlerTimeout, over, _time, _logger);
        try
        {
            await _routes.DeliverAsync(message.Content, message.Key, over.Token);
            return true;
        }
#pragma warning disable CA1031 // Any handler failure causes redelivery, and is logged once.
        catch (Exception failure) when (!stopping.IsCancellationRequested)
#pragma warning restore CA1031
        {
            if (isFirstTry)
                _logger.NotTaken(failure, message.Key);
            return false;
        }
    }

    private static async Task RemoveAsync(
        Register<OutgoingMessage[]> register, RegisterValue<OutgoingMessage[]> found, HashSet<string> taken, CancellationToken stopping)
    {
        while (found.Exists)
        {
            var left = (found.Value ?? []).Where(message => !taken.Contains(message.Key)).ToArray();
            var set = await register.CompareAndSetAsync(found.Version, left, cancellationToken: stopping);
            if (set.Succeeded)
                return;
            found = set.Current;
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

        public bool IsFirstTry => _pause == TimeSpan.Zero;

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
