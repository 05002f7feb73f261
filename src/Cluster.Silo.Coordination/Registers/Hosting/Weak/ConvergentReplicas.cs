using System.Collections.Concurrent;
using Cluster.Messaging;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// This silo's replicas of convergent registers, for all shards. Propagates changes, and runs hinted handoff and anti-entropy.
/// </summary>
internal sealed class ConvergentReplicas : SiloLoop
{
    /// <summary>How far a remote timestamp may be ahead before its clock counts as broken.</summary>
    private static readonly TimeSpan MaxAhead = TimeSpan.FromMinutes(1);

    /// <summary>The number of fast gossip ticks after the last activity. It is enough to pick each other replica.</summary>
    private const int FastTicks = 10;

    /// <summary>How long weak writes are batched before they go to the disk and to the other replicas.</summary>
    private static readonly TimeSpan FlushInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// The extra batching delay for each register in the previous batch. It limits the cost of weak writes on all silos to a fraction of a
    /// core, regardless of the write rate.
    /// </summary>
    private static readonly TimeSpan FlushIntervalPerRegister = TimeSpan.FromMicroseconds(75);

    private static readonly TimeSpan MaxLeaveInterval = TimeSpan.FromMilliseconds(100);

    private static readonly OutboxLimits Limits = new(MaxInFlight: 1, ItemsPerMessage: 16_384, BytesPerMessage: 1 << 20, Kept: 16_384);

    private readonly LoopPause _pause;
    private readonly BackgroundClock _background;
    private readonly ReplicaHosts _hosts;
    private readonly ReplicaStorage _storage;
    private readonly RegisterConfigurations _configurations;
    private readonly RegisterMetrics _metrics;
    private readonly RegisterMeasures _measures;
    private readonly ILogger _logger;
    private readonly ConvergentShard?[] _shards = new ConvergentShard?[RegisterShards.Count];
    private readonly ConcurrentDictionary<string, Outbox<ConvergentItem>> _outboxes = new(StringComparer.Ordinal);
    private readonly Lazy<HybridClock> _clock;
    private readonly Lazy<HybridClock> _memoryClock;
    private string[][]? _members;

    public ConvergentReplicas(
        ReplicaHosts hosts, ReplicaStorage storage, RegisterConfigurations configurations, RegisterMetrics metrics,
        RegisterMeasures measures, BackgroundClock clock, TimeProvider time, ILogger<ConvergentReplicas> logger, IFatalErrorHandler fatal)
        : base(fatal)
    {
        (_hosts, _storage, _configurations, _metrics, _measures, _logger, Time) =
            (hosts, storage, configurations, metrics, measures, logger, time);
        _clock = new Lazy<HybridClock>(() => new HybridClock(time, Actor, MaxAhead));
        Promises = new PendingPromises(time);
        (_pause, _background) = (new LoopPause(FlushInterval, time), clock);
        metrics.ObservePromises(() => Promises.Count);
        _memoryClock = new Lazy<HybridClock>(
            () => new HybridClock(time, (long)_storage.Replicas.IncarnationOf(RegisterShards.Durable), MaxAhead));
        metrics.ObserveHints(() => HintCount);
        configurations.Changed += Configure;
        configurations.IsVacant = () => IsVacant;
    }

    public TimeProvider Time { get; }

    /// <summary>
    /// Raised for each strong value that this silo accepts or learns as decided, and for every value in the log at startup. Handlers must
    /// be thread-safe and must not block. They must subscribe before the silo starts, or they miss the values from the log.
    /// </summary>
    public event Action<string, ValueView>? Learned;

    /// <summary>The pending promises in this silo's replicas.</summary>
    public PendingPromises Promises { get; }

    /// <summary>
    /// The clock that stamps this silo's weaker writes. In-memory shards use a separate clock with a new actor ID at each start, because
    /// its timestamps are lost with their registers.
    /// </summary>
    public HybridClock ClockOf(int shard) => RegisterShards.IsInMemory(shard) ? _memoryClock.Value : _clock.Value;

    /// <summary>The permanent actor ID for this silo's changes. The silo gets a new one if its disk is lost.</summary>
    public long Actor => _storage.Actor;

    /// <summary>The number of registers with changes waiting for unreachable replicas.</summary>
    public int HintCount => Existing.Sum(shard => shard.HintCount);

    /// <summary>Whether this silo has no register of any kind, not even an accepted but undecided strong value.</summary>
    /// <remarks>A floor counts as a register, because a new map would reissue the versions below it.</remarks>
    public bool IsVacant => Existing.All(shard => shard.IsEmpty)
        && !_storage.Replicas.HasUndecided()
        && Enumerable.Range(0, RegisterShards.Durable).All(shard => _storage.Replicas.Shard(shard).Replica.Floor.Version == Carstamp.Zero);

    private IEnumerable<ConvergentShard> Existing => _shards.OfType<ConvergentShard>();

    public ConvergentShard Shard(int shard)
    {
        if (Volatile.Read(ref _shards[shard]) is { } known)
            return known;

        // Lock-free, because a strong replica calls this under its lock. Configure twice: a map may arrive before the shard is published.
        var added = new ConvergentShard(_storage.Replicas.Shard(shard), _hosts.Local, this);
        added.Configure();
        var first = Interlocked.CompareExchange(ref _shards[shard], added, null) ?? added;
        first.Configure();
        return first;
    }

    public IReadOnlyList<string> Members(int shard) => Volatile.Read(ref _members)?[shard] ?? [];

    public ConvergentState Peek(int shard, string key) => Shard(shard).Peek(key);

    /// <inheritdoc cref="DurableReplicas.HasRoom"/>
    public bool HasRoom(int shard) => _storage.Replicas.HasRoom(shard);

    /// <summary>Fails instead of waiting on a full disk, because other silos keep writing and the calls would pile up.</summary>
    public Task MergeAsync(int shard, string key, ConvergentState state) => HasRoom(shard)
        ? Shard(shard).Merge(key, state)
        : Task.FromException(new IOException($"The disk of {_storage.Folder} is full."));

    public void Receive(string from, ConvergentItem[] items)
    {
        foreach (var item in items)
        {
            var message = ConvergentCodec.Decode(item.Message);
            Shard(item.Shard).Receive(from, message);
            MessageReceived?.Invoke(item.Shard, message);
        }
    }

    /// <summary>Called with the shard and the content of each message from another silo.</summary>
    public Action<int, Repair.ConvergentMessage>? MessageReceived { get; set; }

    /// <summary>Sends messages to another silo's convergent replicas. Anti-entropy makes up for lost messages.</summary>
    public void Send(string silo, IEnumerable<ConvergentItem> items) =>
        _outboxes.GetOrAdd(silo, NewOutbox).Add([.. items]);

    public Task AppendAsync(int shard, byte[] record) => _storage.Replicas.AppendConvergentAsync(shard, record);

    /// <summary>Advances the clock and records the propagation time of a state received from another replica.</summary>
    public void Converged(int shard, ConvergentState state)
    {
        if (state.Value is not { Version.At: var at } || at == default)
            return;
        ClockOf(shard).TryWitness(at);
        var after = TimeSpan.FromTicks(Math.Max(0, Time.GetUtcNow().UtcTicks - at.Physical));
        _metrics.Converged(after);
        _measures.Spread(after);
    }

    /// <summary>Wakes the loop because a shard has changes for the next batch.</summary>
    public void RequestFlush() => _pause.Signal();

    public void Failed(Exception failure, int shard) => _logger.Throttled().ReplicaFailed(failure, shard);

    /// <summary>Loads the log's contents, after the log opens and before any request can arrive.</summary>
    private void Restore()
    {
        _storage.Replicas.Decided = (shard, register, value) =>
        {
            if (!RegisterShards.IsInMemory(shard))
                Learned?.Invoke(register, value);
            Shard(shard).OnDecided(register, value.Value);
        };
        _storage.Replicas.Accepted = (register, value) => Learned?.Invoke(register, value);
        _storage.Replicas.NotifyAll();
        foreach (var shard in Enumerable.Range(0, RegisterShards.Durable).Where(shard => _storage.Replicas.Shard(shard).Replica.Bytes > 0))
            ClockOf(shard).TryWitness(Shard(shard).Newest());
    }

    public override void Participate(ISiloLifecycle lifecycle)
    {
        base.Participate(lifecycle);
        lifecycle.Subscribe(nameof(Restore), ServiceLifecycleStage.RuntimeStorageServices + 1, _ =>
        {
            Restore();
            return Task.CompletedTask;
        });
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        var (tick, comparedAt, fastTicks, longer) = (_background.NextTick(Schedule.Gossip.Interval), 0L, 0, TimeSpan.Zero);
        try
        {
            while (true)
            {
                if (longer > TimeSpan.Zero)
                    await Task.Delay(longer, Time, stopping);
                longer = TimeSpan.Zero;
                if (await _pause.WaitAsync(tick, stopping) || fastTicks > 0)
                {
                    longer = Shorter(Existing.Sum(shard => shard.UnsentCount) * FlushIntervalPerRegister, MaxLeaveInterval - FlushInterval);
                    foreach (var shard in Existing)
                        _ = shard.FlushAsync();
                }

                if (!tick.IsCompleted)
                    continue;
                tick = _background.NextTick(Schedule.Gossip.Interval);
                var isActive = Existing.Aggregate(!_background.IsQuiet, (any, shard) => shard.TakeActivity() || any);
                fastTicks = isActive ? FastTicks : Math.Max(0, fastTicks - 1);
                if (fastTicks > 0 || _background.IsDue(Schedule.Gossip, comparedAt))
                {
                    comparedAt = Time.GetTimestamp();
                    Pass.Together(this, static replicas => replicas.Compare(), isFree: true);
                }
            }
        }
        finally
        {
            await Task.WhenAll(Existing.Select(shard => shard.FlushAsync()));
        }
    }

    private Outbox<ConvergentItem> NewOutbox(string silo) =>
        new(
            Limits,
            Departure.OnPool,
            items => _hosts.Find(silo)?.ConvergeAsync(_hosts.Local, items) ?? Task.CompletedTask,
            (items, failure) => _logger.CallsLost(failure, items.Length, silo))
        {
            SizeOf = item => item.Message.Length,
        };

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Runs anti-entropy. One random draw serves all shards, so shards with the same replicas share a message.</summary>
    private void Compare()
    {
        if (_storage.Replicas.IsFull)
            return;
        var (draw, present) = (Random.Shared.Next(), _hosts.Names.Where(name => name != _hosts.Local).ToHashSet(StringComparer.Ordinal));
        for (var shard = 0; shard < _shards.Length; shard++)
        {
            _shards[shard]?.Tick(Members(shard).Where(present.Contains).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } others
                ? others[draw % others.Count]
                : null);
        }
    }

    /// <summary>Applies a map. While it is disputed, no silo has a replica that weaker operations can use.</summary>
    private void Configure(RegisterMap map)
    {
        // Do this first, so that no weaker write gets a version below the map's origin.
        for (var shard = 0; shard < _shards.Length && !map.IsDisputed; shard++)
            Notice(shard, map.Shards[shard]);
        string[][] members = [.. map.Shards.Select(shard => map.IsDisputed ? [] : shard.Members.Select(member => member.Name).ToArray())];
        Interlocked.Exchange(ref _members, members);
        foreach (var shard in Existing)
            shard.Configure();
        _background.Alert();
    }

    private void Notice(int shard, ReplicaConfiguration configuration)
    {
        try
        {
            _ = _storage.Replicas.Shard(shard).Run(replica => replica.Notice(_hosts.Local, configuration));
        }
        catch (IOException failure)
        {
            Failed(failure, shard);
        }
    }
}
