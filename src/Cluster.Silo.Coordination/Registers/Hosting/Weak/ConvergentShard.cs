using Cluster.Messaging;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// This silo's replica of the convergent registers of one shard, and of the values of all its strong registers as weaker readers see them.
/// Thread-safe.
/// </summary>
internal sealed class ConvergentShard : IThreadPoolWorkItem
{
    /// <inheritdoc cref="WeakStore.ValuePrefix"/>
    public const char ValuePrefix = WeakStore.ValuePrefix;

    /// <inheritdoc cref="WeakStore.InMemoryPrefix"/>
    public const char InMemoryPrefix = WeakStore.InMemoryPrefix;

    private const int HintLimit = 10_000;

    /// <summary>How long a new member defers anti-entropy, which would fetch the same values as its state transfer.</summary>
    private static readonly TimeSpan TransferFirst = TimeSpan.FromSeconds(30);

    private readonly int _shard;
    private readonly string _silo;
    private readonly ConvergentReplicas _owner;
    private readonly Lock _gate;
    private readonly RegisterReplica _strong;
    private readonly ConvergentReplica<ConvergentState> _replica;
    private readonly Dictionary<string, long> _comparedAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TaskCompletionSource> _watched = new(StringComparer.Ordinal);
    private string[] _others = [];
    private long? _agreedAt;
    private long? _memberSince;
    private Task _durable = Task.CompletedTask;
    private TaskCompletionSource _flushed = NewSignal();
    private bool _isUrgent;
    private bool _takesUnsent;
    private bool _isFlushing;
    private bool _wasRead;
    private bool _hasReceived;
    private ulong _lastRoot;
    private (ulong Root, bool HasWeakWrites) _scanned;

    public ConvergentShard(DurableShard durable, string silo, ConvergentReplicas owner)
    {
        (_shard, _gate, _strong, _silo, _owner) = (durable.Shard, durable.Gate, durable.Replica, silo, owner);
        Store.Clock = owner.Time.GetTimestamp;
        _replica = new ConvergentReplica<ConvergentState>(silo, Store, HintLimit);
    }

    /// <summary>The number of registers with changes waiting for unreachable replicas.</summary>
    public int HintCount
    {
        get
        {
            lock (_gate)
                return _replica.HintCount;
        }
    }

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return Store.IsEmpty;
        }
    }

    /// <summary>The number of registers with changes not yet sent to the other replicas.</summary>
    public int UnsentCount
    {
        get
        {
            lock (_gate)
                return _replica.UnsentCount;
        }
    }

    /// <summary>All registers as weaker readers see them.</summary>
    private WeakStore Store => _strong.Weak;

    public static string ValueKey(int shard, string register) =>
        (RegisterShards.IsInMemory(shard) ? InMemoryPrefix : ValuePrefix) + register;

    /// <summary>Adopts the owner's current member list.</summary>
    public void Configure()
    {
        lock (_gate)
        {
            var members = _owner.Members(_shard);
            _memberSince = members.Contains(_silo) ? _memberSince ?? _owner.Time.GetTimestamp() : null;
            _others = [.. members.Where(member => member != _silo)];
            _replica.Configure(members);
            Agree();
        }
    }

    public ConvergentState Peek(string key)
    {
        lock (_gate)
            return Store[key];
    }

    /// <summary>Like <see cref="Read"/>, plus the time since the last change, or null if that preceded the silo's start.</summary>
    public (ConvergentState State, TimeSpan? Since, TimeSpan? Staleness) Inspect(string key)
    {
        lock (_gate)
            return (Store[key], Store.ChangedAt(key) is var at and not 0 ? _owner.Time.GetElapsedTime(at) : null, Staleness);
    }

    /// <summary>Visits the registers of <see cref="WeakStore.All"/>. Blocks the shard's operations meanwhile.</summary>
    public void ForEach(NameRange range, Func<string, bool> isWanted, Action<string, ConvergentState> show)
    {
        lock (_gate)
        {
            foreach (var (key, state) in Store.All(range, isWanted))
                show(key, state);
        }
    }

    /// <summary>Returns a register's local state, and the time since this replica was last known to agree with a majority.</summary>
    public (ConvergentState State, TimeSpan? Staleness) Read(string key)
    {
        lock (_gate)
        {
            _wasRead = true;
            return (Store.Read(key), Staleness);
        }
    }

    /// <inheritdoc cref="WeakStore.HasReached"/>
    public bool HasReached(string key, WeakVersion seen)
    {
        lock (_gate)
            return Store.HasReached(key, seen);
    }

    /// <summary>See <see cref="WeakStore.Over"/>. Call it from the callback of <see cref="Write"/>.</summary>
    public Carstamp Over(ConvergentState state, Carstamp seen) => Store.Over(state, seen);

    /// <summary>Changes a register locally and propagates the change to the other replicas.</summary>
    /// <param name="key">The register.</param>
    /// <param name="change">Computes a delta and a result from the current state.</param>
    /// <param name="isUrgent">Whether a caller waits for durability. If not, the change may be delayed for batching.</param>
    /// <returns>The result, and a task that completes when the change is durable on this silo.</returns>
    public (TResult Result, Task Durable) Write<TResult>(
        string key, Func<ConvergentState, (ConvergentState Delta, TResult Result)> change, bool isUrgent = true)
    {
        lock (_gate)
        {
            var (delta, result) = change(Store[key]);
            _replica.Write(key, delta);
            Wake(key);
            return (result, ScheduleFlush(isUrgent));
        }
    }

    /// <summary>Merges another replica's state. Completes when it is durable on this silo.</summary>
    public Task Merge(string key, ConvergentState state)
    {
        lock (_gate)
        {
            _replica.Receive("", new DeltaMessage<ConvergentState>(0, key, state));
            Wake(key);
            return ScheduleFlush(isUrgent: true);
        }
    }

    /// <summary>Flushes the batched changes. Completes when all changes so far are durable.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
            return _replica.HasOutput ? ScheduleFlush(isUrgent: true) : _durable;
    }

    /// <summary>Called when the strong replica has a new decided value, which weaker readers now see.</summary>
    public void OnDecided(string register, ReadOnlySpan<byte> value)
    {
        lock (_gate)
        {
            _owner.Promises.Notice(register, RegisterContent.IsPromise(value));
            if (_watched.Count > 0)
                Wake(ValueKey(_shard, register));
        }
    }

    /// <summary>The timestamp of the newest weaker write on this replica.</summary>
    public HybridTime Newest()
    {
        lock (_gate)
            return Store.Values.Select(held => held.Value.Version.At).DefaultIfEmpty().Max();
    }

    public void Receive(string from, ConvergentMessage message)
    {
        lock (_gate)
        {
            if (message is TreeMessage or LeavesMessage && AwaitsTransfer)
                return;
            if (!_strong.AcceptsFormerMembers && !_others.Contains(from))
                return;
            var agrees = message is TreeMessage { Digest: { Level: 0 } digest } && digest.Nodes.GetValueOrDefault(0) == Store.Tree.Root;
            _hasReceived |= !agrees;
            if (agrees || message is StatesMessage<ConvergentState>)
            {
                _comparedAt[from] = _owner.Time.GetTimestamp();
                Agree();
            }

            var before = RegistersOf(message).Select(key => (key, Store[key].Digest)).ToList();
            _replica.Receive(from, message);
            foreach (var (key, known) in before)
            {
                if (Store[key] is var state && state.Digest == known)
                    continue;
                Wake(key);
                _owner.Converged(_shard, state);
            }

            // An acknowledgment needs no response. A response does not flush this replica's own batched changes, or two writing silos would
            // defeat each other's batching.
            if (message is not ReceivedMessage && _replica.HasOutput)
                ScheduleFlush(isUrgent: true, takesNews: false);
        }
    }

    /// <summary>Whether the shard was changed, read weakly or found to differ since the last call, or has changes to deliver.</summary>
    public bool TakeActivity()
    {
        lock (_gate)
        {
            var hasChanged = _hasReceived || _lastRoot != Store.Tree.Root;
            var isActive = _wasRead || hasChanged || _replica.AwaitsConfirmation;
            (_hasReceived, _lastRoot) = (false, Store.Tree.Root);
            return isActive || _replica.HasOutput;
        }
    }

    public void Tick(string? partner)
    {
        lock (_gate)
        {
            // A non-member compares only if it has weak writes to hand off, because a comparison would send it the whole shard.
            var skipsComparison = AwaitsTransfer || (_memberSince is null && !HasWeakWrites());
            _replica.Tick(skipsComparison ? null : partner, wantsComparisons: _wasRead);
            _wasRead = false;
            if (_replica.HasOutput)
                ScheduleFlush(isUrgent: true);
        }
    }

    /// <summary>The time since this replica was last known to agree with a majority, counting itself. Null if it never was.</summary>
    private TimeSpan? Staleness => _others.Length == 0 ? TimeSpan.Zero : _agreedAt is { } at ? _owner.Time.GetElapsedTime(at) : null;

    private bool AwaitsTransfer =>
        _strong.CompleteEpoch == 0 && _memberSince is { } since && _owner.Time.GetElapsedTime(since) < TransferFirst;

    private static IReadOnlyCollection<string> RegistersOf(ConvergentMessage message) => message switch
    {
        DeltaMessage<ConvergentState> delta => [delta.Register],
        StatesMessage<ConvergentState> states => [.. states.States.Keys],
        _ => [],
    };

    /// <summary>Completes when the register changes on this replica.</summary>
    public Task ChangeOf(string key)
    {
        lock (_gate)
        {
            if (!_watched.TryGetValue(key, out var change))
                _watched.Add(key, change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return change.Task;
        }
    }

    /// <summary>Returns the weakly written states, for a backup. Strong values are in the strong replica's records.</summary>
    public IReadOnlyList<LogRecord> Capture()
    {
        lock (_gate)
        {
            return
            [
                .. Store.Registers
                    .Where(register => IsWeakWrite(register.Value))
                    .Select(register => new LogRecord(
                        DurableReplicas.ConvergentStream, ConvergentCodec.EncodeRecord(_shard, register.Key, register.Value))),
            ];
        }
    }

    private static bool IsWeakWrite(ConvergentState state) => state.Value is not { } value || value.Version.At != default;

    /// <summary>Only weak writes need gossip to reach a shard's new members. The transfer brings them the strong values.</summary>
    private bool HasWeakWrites()
    {
        if (!_scanned.HasWeakWrites && _scanned.Root != Store.Tree.Root)
            _scanned = (Store.Tree.Root, Store.Registers.Any(register => IsWeakWrite(register.Value)));

        return _scanned.HasWeakWrites && !Store.IsEmpty;
    }

    /// <summary>Computes when this replica was last known to agree with a majority, counting itself.</summary>
    private void Agree()
    {
        var wanted = (_others.Length + 1) / 2;
        var compared = _others.Where(_comparedAt.ContainsKey).Select(other => _comparedAt[other]).OrderDescending().Take(wanted).ToList();
        _agreedAt = compared.Count == wanted && wanted > 0 ? compared[^1] : null;
    }

    /// <summary>
    /// Schedules a flush, which logs the merged states and sends their messages once they are durable. The next batch accumulates
    /// meanwhile, so many changes to one register become one record and one message.
    /// </summary>
    /// <param name="isUrgent">Whether to flush now instead of with the next batch.</param>
    /// <param name="takesNews">Whether the flush also sends this replica's own changes.</param>
    /// <returns>A task that completes when all changes so far are durable.</returns>
    private Task ScheduleFlush(bool isUrgent, bool takesNews = true)
    {
        _isUrgent |= isUrgent;
        _takesUnsent |= isUrgent && takesNews;
        if (_isUrgent && !_isFlushing)
        {
            _isFlushing = true;

            // Leave the writing grain's scheduler.
            Pass.Begin(this);
        }
        else if (!isUrgent && !_takesUnsent)
        {
            _owner.RequestFlush();
        }

        return _flushed.Task;
    }

    void IThreadPoolWorkItem.Execute() => _ = FlushAllAsync();

    private async Task FlushAllAsync()
    {
        while (Take() is var (durable, messages, left) && left is not null)
        {
            try
            {
                await durable;
            }
            catch (IOException failure)
            {
                _owner.Failed(failure, _shard);
                left.SetException(failure);

                // Observe the exception, since no caller awaits a weak write.
                _ = left.Task.Exception;
                continue;
            }

            left.SetResult();
            foreach (var to in messages.Where(message => message.To.Length > 0)
                .GroupBy(message => message.To, message => message.Message, StringComparer.Ordinal))
            {
                _owner.Send(to.Key, to.Select(message => new Messages.ConvergentItem(_shard, ConvergentCodec.Encode(message))));
            }
        }
    }

    private (Task Durable, IReadOnlyList<(string To, ConvergentMessage Message)> Messages, TaskCompletionSource? Left) Take()
    {
        lock (_gate)
        {
            if (!_isUrgent)
            {
                _isFlushing = false;
                return (Task.CompletedTask, [], null);
            }

            _isUrgent = false;
            var (merged, messages) = _replica.Take(withNews: _takesUnsent);
            _takesUnsent = false;
            var left = _flushed;
            _flushed = NewSignal();
            try
            {
                foreach (var (key, state) in merged)
                    _durable = _owner.AppendAsync(_shard, ConvergentCodec.EncodeRecord(_shard, key, state));
            }
            catch (IOException failure)
            {
                _durable = Task.FromException(failure);
            }

            return (_durable, messages, left);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Wake(string key)
    {
        if (_watched.Count > 0 && _watched.Remove(key, out var change))
            change.SetResult();
    }
}
