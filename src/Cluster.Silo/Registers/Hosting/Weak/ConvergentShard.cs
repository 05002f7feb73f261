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
/// Safe for use by many threads at once.
/// </summary>
internal sealed class ConvergentShard : IThreadPoolWorkItem
{
    /// <inheritdoc cref="WeakStore.ValuePrefix"/>
    public const char ValuePrefix = WeakStore.ValuePrefix;

    /// <inheritdoc cref="WeakStore.InMemoryPrefix"/>
    public const char InMemoryPrefix = WeakStore.InMemoryPrefix;

    private const int HintLimit = 10_000;

    /// <summary>How long a new member leaves it to the transfer to bring the values, which a comparison would bring once more.</summary>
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
    private TaskCompletionSource _left = NotYet();
    private bool _isUrgent;
    private bool _takesNews;
    private bool _isLeaving;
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

    /// <summary>How many registers are owed to replicas that could not be reached.</summary>
    public int Owed
    {
        get
        {
            lock (_gate)
                return _replica.Owed;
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

    /// <summary>How many registers have changes that wait to go to the other replicas.</summary>
    public int Untold
    {
        get
        {
            lock (_gate)
                return _replica.Untold;
        }
    }

    /// <summary>All registers as weaker readers see them.</summary>
    private WeakStore Store => _strong.Weak;

    public static string ValueKey(int shard, string register) =>
        (RegisterShards.IsInMemory(shard) ? InMemoryPrefix : ValuePrefix) + register;

    /// <summary>Takes over the members that the owner knows now.</summary>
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

    /// <summary>As <see cref="Read"/>, and for how long it has been so; null when since before the silo started.</summary>
    public (ConvergentState State, TimeSpan? Since, TimeSpan? Staleness) Look(string key)
    {
        lock (_gate)
            return (Store[key], Store.ChangedAt(key) is var at and not 0 ? _owner.Time.GetElapsedTime(at) : null, Staleness);
    }

    /// <summary>Shows the registers whose names begin so, in no order; operations on the shard wait meanwhile.</summary>
    public void ForEach(string prefix, Action<string, ConvergentState> show)
    {
        lock (_gate)
        {
            foreach (var (key, state) in Store.All(prefix))
                show(key, state);
        }
    }

    /// <summary>
    /// What a register holds here, and how long ago this replica was known to agree with so many others that together they are a majority.
    /// </summary>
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

    /// <summary>See <see cref="WeakStore.Over"/>; to be called by the change of a <see cref="Write"/>.</summary>
    public Carstamp Over(ConvergentState state, Carstamp seen) => Store.Over(state, seen);

    /// <summary>Changes a register here and tells the others. The change gets the state and gives a delta and a result.</summary>
    /// <param name="key">The register.</param>
    /// <param name="change">Gives the delta.</param>
    /// <param name="isUrgent">Whether somebody waits for it to be durable; if not, it may wait a little for others to go with.</param>
    /// <returns>The result, and a task that ends when the change is durable here.</returns>
    public (TResult Result, Task Durable) Write<TResult>(
        string key, Func<ConvergentState, (ConvergentState Delta, TResult Result)> change, bool isUrgent = true)
    {
        lock (_gate)
        {
            var (delta, result) = change(Store[key]);
            _replica.Write(key, delta);
            Wake(key);
            return (result, Leave(isUrgent));
        }
    }

    /// <summary>Merges what somebody else has; ends when it is durable here.</summary>
    public Task Merge(string key, ConvergentState state)
    {
        lock (_gate)
        {
            _replica.Receive("", new DeltaMessage<ConvergentState>(0, key, state));
            Wake(key);
            return Leave(isUrgent: true);
        }
    }

    /// <summary>Lets go what has waited for others to go with; ends when all so far is durable.</summary>
    public Task LeaveAsync()
    {
        lock (_gate)
            return _replica.HasSomethingToTake ? Leave(isUrgent: true) : _durable;
    }

    /// <summary>Takes note that the strong replica has a new decided value, which weaker readers see from now on.</summary>
    public void Learn(string register, Versioned value)
    {
        lock (_gate)
        {
            _owner.Promises.Notice(register, RegisterContent.IsPromise(value.Value));
            if (_watched.Count > 0)
                Wake(ValueKey(_shard, register));
        }
    }

    /// <summary>The time of the newest weaker write that is here.</summary>
    public HybridTime Newest()
    {
        lock (_gate)
            return Store.Values.Select(held => held.Value.Version.At).DefaultIfEmpty().Max();
    }

    public void Receive(string from, ConvergentMessage message)
    {
        lock (_gate)
        {
            if ((message is TreeMessage or LeavesMessage && AwaitsTransfer) || !(_strong.HearsFormerMembers || _others.Contains(from)))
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

            // A confirmation leads to nothing. What waits for others to go with goes on waiting while another silo is answered: two that
            // both write would hurry each other.
            if (message is not ReceivedMessage && _replica.HasSomethingToTake)
                Leave(isUrgent: true, takesNews: false);
        }
    }

    /// <summary>Whether the shard was changed, read weakly or found to differ since the last call, or owes changes.</summary>
    public bool TakeActivity()
    {
        lock (_gate)
        {
            var isActive = _wasRead || _hasReceived || _lastRoot != Store.Tree.Root || _replica.AwaitsConfirmation;
            (_hasReceived, _lastRoot) = (false, Store.Tree.Root);
            return isActive || _replica.HasSomethingToTake;
        }
    }

    public void Tick(string? partner)
    {
        lock (_gate)
        {
            // A silo that is no member has something to give at most, and would be given everything.
            _replica.Tick(AwaitsTransfer || (_memberSince is null && !HasWeakWrites()) ? null : partner, wantsComparisons: _wasRead);
            _wasRead = false;
            if (_replica.HasSomethingToTake)
                Leave(isUrgent: true);
        }
    }

    /// <summary>
    /// How long ago this replica was known to agree with so many others that together they are a majority; null when that never was.
    /// </summary>
    private TimeSpan? Staleness => _others.Length == 0 ? TimeSpan.Zero : _agreedAt is { } at ? _owner.Time.GetElapsedTime(at) : null;

    private bool AwaitsTransfer =>
        _strong.CompleteEpoch == 0 && _memberSince is { } since && _owner.Time.GetElapsedTime(since) < TransferFirst;

    private static IReadOnlyCollection<string> RegistersOf(ConvergentMessage message) => message switch
    {
        DeltaMessage<ConvergentState> delta => [delta.Register],
        StatesMessage<ConvergentState> states => [.. states.States.Keys],
        _ => [],
    };

    /// <summary>Ends when the register changes here.</summary>
    public Task ChangeOf(string key)
    {
        lock (_gate)
        {
            if (!_watched.TryGetValue(key, out var change))
                _watched.Add(key, change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return change.Task;
        }
    }

    /// <summary>The states, for a backup. Strong values stand in the replica's own records.</summary>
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
        {
            _scanned = (Store.Tree.Root, Store.Registers.Any(register => IsWeakWrite(register.Value)));
        }

        return _scanned.HasWeakWrites && !Store.IsEmpty;
    }

    /// <summary>Works out since when this replica and so many others as are a majority with it are known to agree.</summary>
    private void Agree()
    {
        var wanted = (_others.Length + 1) / 2;
        var compared = _others.Where(_comparedAt.ContainsKey).Select(other => _comparedAt[other]).OrderDescending().Take(wanted).ToList();
        _agreedAt = compared.Count == wanted && wanted > 0 ? compared[^1] : null;
    }

    /// <summary>
    /// What was merged goes to the log, and what speaks of it leaves when it is durable. While that is under way the next gathers: many
    /// changes of one register are one record and one message then.
    /// </summary>
    /// <param name="isUrgent">Whether it leaves now, and not with others that come soon.</param>
    /// <param name="takesNews">Whether what this replica has to tell of its own leaves with it.</param>
    /// <returns>Ends when all so far is durable.</returns>
    private Task Leave(bool isUrgent, bool takesNews = true)
    {
        _isUrgent |= isUrgent;
        _takesNews |= isUrgent && takesNews;
        if (_isUrgent && !_isLeaving)
        {
            _isLeaving = true;

            // Not on the scheduler of a grain that writes.
            Pass.Begin(this);
        }
        else if (!isUrgent && !_takesNews)
        {
            _owner.LeavesSoon();
        }

        return _left.Task;
    }

    void IThreadPoolWorkItem.Execute() => _ = LeaveAllAsync();

    private async Task LeaveAllAsync()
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

                // Nobody waits for weak writes.
                _ = left.Task.Exception;
                continue;
            }

            left.SetResult();
            foreach (var to in messages.Where(message => message.To.Length > 0)
                .GroupBy(message => message.To, message => message.Message, StringComparer.Ordinal))
                _owner.Send(to.Key, to.Select(message => new Messages.ConvergentItem(_shard, ConvergentCodec.Encode(message))));
        }
    }

    private (Task Durable, IReadOnlyList<(string To, ConvergentMessage Message)> Messages, TaskCompletionSource? Left) Take()
    {
        lock (_gate)
        {
            if (!_isUrgent)
            {
                _isLeaving = false;
                return (Task.CompletedTask, [], null);
            }

            _isUrgent = false;
            var (merged, messages) = _replica.Take(withNews: _takesNews);
            _takesNews = false;
            var left = _left;
            _left = NotYet();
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

    private static TaskCompletionSource NotYet() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Wake(string key)
    {
        if (_watched.Count > 0 && _watched.Remove(key, out var change))
            change.SetResult();
    }
}
