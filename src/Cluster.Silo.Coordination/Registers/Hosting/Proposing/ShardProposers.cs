using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>This silo's proposers for one shard. Thread-safe.</summary>
internal sealed class ShardProposers(int shard, ReplicaRanks ranks, TimeProvider time)
{
    /// <summary>The limit on cached proposers. Caching pays because a register's last leader changes it in one round trip.</summary>
    private const int Kept = 4096;

    /// <summary>A shard with more proposers may forget those that were not used for <see cref="IdleAfter"/>. Each takes 1 KB.</summary>
    private const int MaxIdleProposers = 128;

    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HostedRegister> _registers = new(StringComparer.Ordinal);
    private readonly HashSet<HostedRegister> _busy = [];
    private readonly List<(LocalOp Op, Action<LocalOp> Met)> _waiting = [];
    private ReplicaConfiguration? _configuration;
    private TimeSpan _forgetAt;

    public int Shard => shard;

    public ReplicaRanks Ranks => ranks;

    /// <inheritdoc cref="RegisterProposer.Clock"/>
    public Func<long> Clock { get; } = () => Garbage.TimeOf(time.GetUtcNow());

    /// <inheritdoc cref="RegisterProposer.OwnReplica"/>
    public Func<ReplicaConfiguration, string?> OwnReplica { get; } = ranks.FindOwnIfAllRespond;

    /// <summary>Whether any operation or round is in progress.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_gate)
                return _busy.Count > 0 || _waiting.Count > 0;
        }
    }

    /// <summary>Whether a silo has too many proposers. In a large cluster, its few home shards use the allowance of all shards.</summary>
    public static bool AreOverLimit(ShardProposers[] shards) =>
        shards.Sum(one => one._registers.Count) > MaxIdleProposers * RegisterShards.Durable;

    /// <summary>Starts an operation, or queues it until there is a configuration.</summary>
    /// <param name="op">The operation.</param>
    /// <param name="now">The time.</param>
    /// <param name="blocking">Called under the lock to take over the operation if a promise blocks it or it is preempted.</param>
    /// <returns>The register to take outgoing requests from, or null if there is nothing to send yet.</returns>
    public HostedRegister? Begin(LocalOp op, TimeSpan now, Action<LocalOp> blocking)
    {
        lock (_gate)
        {
            if (_configuration is not null)
                return BeginUnder(_configuration, op, now, blocking);
            _waiting.Add((op, blocking));
            return null;
        }
    }

    public void Receive(
        HostedRegister register, (string Replica, long Attempt, ReplicaResponse Response)? answer, List<OutgoingCall> further)
    {
        lock (_gate)
        {
            register.Continue(answer, further);
            if (!register.IsBusy)
                _busy.Remove(register);
        }
    }

    /// <summary>Switches to the configuration if it is active and newer.</summary>
    public void Configure(ReplicaConfiguration configuration, TimeSpan now, List<OutgoingCall> calls)
    {
        lock (_gate)
        {
            if (!configuration.IsActive || configuration.Epoch <= (_configuration?.Epoch ?? 0))
                return;
            _configuration = configuration;
            foreach (var register in _registers.Values)
                register.Configure(configuration, calls);
            foreach (var (op, blocking) in _waiting)
                BeginUnder(configuration, op, now, blocking).Continue(answer: null, calls);
            _waiting.Clear();
        }
    }

    /// <summary>Call periodically. Returns true if a replica reported a later configuration, or operations await the first.</summary>
    public bool Tick(TimeSpan now, bool isCrowded, List<OutgoingCall> calls)
    {
        lock (_gate)
        {
            if (isCrowded && _registers.Count > MaxIdleProposers && now >= _forgetAt)
            {
                _forgetAt = now + IdleAfter / 2;
                ForgetIdle(now - IdleAfter);
            }

            var isBehind = _waiting.Count > 0;
            if (!isBehind && _busy.Count == 0)
                return false;
            EndOverdue(now);
            foreach (var register in _busy)
            {
                register.Tick(now, calls);
                isBehind |= register.IsBehind;
            }

            _busy.RemoveWhere(register => !register.IsBusy);
            return isBehind;
        }
    }

    private void EndOverdue(TimeSpan now)
    {
        foreach (var late in _waiting.FindAll(waiting => waiting.Op.Deadline <= now))
        {
            _waiting.Remove(late);
            late.Op.End(RegisterReply.NoQuorum);
        }
    }

    private HostedRegister BeginUnder(ReplicaConfiguration configuration, LocalOp op, TimeSpan now, Action<LocalOp> blocking)
    {
        if (!_registers.TryGetValue(op.Op.Name, out var register))
        {
            if (_registers.Count >= Kept)
                ForgetIdle(now);
            _registers.Add(op.Op.Name, register = new HostedRegister(this, op.Op.Name, configuration));
        }

        _busy.Add(register);
        register.Begin(op, now, blocking);
        return register;
    }

    private void ForgetIdle(TimeSpan since)
    {
        foreach (var idle in _registers.Values.Where(register => !register.IsBusy && register.UsedAt <= since).ToList())
            _registers.Remove(idle.Name);
    }
}
