namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Runs operations on one register against the replicas of a configuration. A state machine whose inputs are operations, responses and
/// timer ticks, and whose outputs are requests. Not thread-safe.
/// </summary>
/// <remarks>
/// A register stays linearizable with any number of concurrent proposers. If one proposer does most of the work, its changes take one round
/// trip and one log sync.
/// </remarks>
/// <param name="register">The register's name.</param>
/// <param name="id">Unique to this instance and never reused. It makes versions and ballots unique.</param>
/// <param name="configuration">An active configuration.</param>
internal sealed class RegisterProposer(string register, long id, ReplicaConfiguration configuration)
{
    private readonly List<ReplicaCall> _calls = [];
    private readonly Dictionary<long, QuorumRound> _rounds = [];
    private readonly List<RegisterOperation> _waiting = [];
    private UpdateRound? _update;
    private long _attempts;
    private long _operations;
    private long _round;
    private long _time;

    public string Register => register;

    public long Id => id;

    public ReplicaConfiguration Configuration { get; private set; } = configuration;

    /// <summary>A later epoch that a replica reported. If it is set, the configuration must be reloaded.</summary>
    public long? LaterEpoch { get; private set; }

    /// <summary>The number of running rounds plus queued updates.</summary>
    public int Active => _rounds.Count + _waiting.Count;

    /// <summary>Whether an update is backing off after a conflict, until the next <see cref="Resend"/>.</summary>
    public bool IsYielding => _update?.IsYielding == true;

    /// <summary>
    /// Ranks replicas for reads. A read contacts the lowest-ranked quorum, and the others only if it is slow (<see cref="Widen"/>). Any
    /// quorum is correct, and each extra replica adds cost. Null to contact all replicas.
    /// </summary>
    public Func<string, int>? Rank { get; init; }

    /// <summary>The clock for <see cref="OperationId.Number"/>. A wrong time only delays sweeps or makes outcomes unknown.</summary>
    public Func<long>? Clock { get; init; }

    /// <summary>
    /// Names the replica that is reached without a round trip, with which a change needs only one without a lead, too. Returns null if
    /// there is none, or if a member is down: a refused change would then have to wait for that member.
    /// </summary>
    public Func<ReplicaConfiguration, string?>? OwnReplica { get; init; }

    internal RegisterLead? Lead { get; set; }

    /// <summary>Starts a linearizable read, or a bounded read that may miss the given number of acknowledged versions.</summary>
    public RegisterOperation Read(Action<RegisterOperation>? completed = null, long maxVersionsBehind = 0)
    {
        var operation = new RegisterOperation(null, completed) { IsBegun = true };
        new ReadRound(this, operation, maxVersionsBehind).Start();
        return operation;
    }

    /// <summary>Queues a linearizable write. It takes one round trip if this proposer is the leader.</summary>
    public RegisterOperation Write(byte[]? value, Action<RegisterOperation>? completed = null)
    {
        var change = new RegisterChange(value);
        return Update(_ => change, completed);
    }

    /// <summary>A linearizable read-modify-write.</summary>
    /// <param name="change">See <see cref="RegisterOperation"/>.</param>
    /// <param name="completed">Called once, when the outcome is known.</param>
    public RegisterOperation Update(Func<Versioned, RegisterChange?> change, Action<RegisterOperation>? completed = null)
    {
        var operation = new RegisterOperation(change, completed);
        _waiting.Add(operation);
        return operation;
    }

    /// <summary>Removes an operation that has not started. Returns true if it is guaranteed to have no effect.</summary>
    public bool TryWithdraw(RegisterOperation operation) => _waiting.Remove(operation);

    /// <summary>Cancels a read whose caller no longer waits.</summary>
    public void Abandon(RegisterOperation read)
    {
        foreach (var round in _rounds.Values.ToArray())
        {
            if (round is ReadRound reading && reading.IsFor(read))
                Finish(reading);
        }
    }

    /// <summary>Switches to a later configuration and restarts the running rounds under it.</summary>
    public void Configure(ReplicaConfiguration configuration)
    {
        if (!configuration.IsActive)
        {
            throw new ArgumentException(
                $"Configuration {configuration.Epoch} is not active: its replicas have not caught up.", nameof(configuration));
        }
        if (configuration.Epoch <= Configuration.Epoch)
            return;

        Configuration = configuration;
        LaterEpoch = null;
        Lead = null;
        foreach (var round in _rounds.Values.ToArray())
            round.Start();
    }

    public void Receive(string replica, long attempt, ReplicaResponse response)
    {
        if (_rounds.TryGetValue(attempt, out var round))
            round.Receive(replica, response);
    }

    /// <summary>Retries running rounds. Call it periodically, at intervals that differ between proposers.</summary>
    public void Resend()
    {
        foreach (var round in _rounds.Values.ToArray())
            round.Resend();
    }

    /// <summary>Sends pending reads to the replicas that were skipped. Call it when reads are slow.</summary>
    /// <returns>The replicas that were slow to respond; empty if no replica was skipped.</returns>
    public IReadOnlyList<string> Widen() => _rounds.Count == 0 ? [] : [.. _rounds.Values.SelectMany(round => round.Widen())];

    /// <summary>Drains the outgoing requests. Queued updates start first, as one batch, unless a batch is running.</summary>
    public ReplicaCall[] TakeCalls()
    {
        StartWaiting();
        if (_calls.Count == 0)
            return [];
        ReplicaCall[] calls = [.. _calls];
        _calls.Clear();
        return calls;
    }

    internal void Send(ReplicaCall call) => _calls.Add(call);

    /// <summary>Sends a one-way request to all replicas.</summary>
    internal void Announce(ReplicaRequest request)
    {
        for (var index = 0; index < Configuration.Members.Count; index++)
            _calls.Add(new ReplicaCall(Configuration.Members[index].Name, 0, request));
    }

    internal long NextAttempt(QuorumRound round)
    {
        _rounds.Remove(round.Attempt);
        _rounds.Add(++_attempts, round);
        return _attempts;
    }

    internal Ballot NextBallot() => new(++_round, id);

    /// <summary>A ballot that is probably higher than all earlier ones, although this proposer has seen none of them.</summary>
    internal Ballot GuessBallot()
    {
        _round = Math.Max(_round, (Clock?.Invoke() ?? 0) / TimeSpan.MicrosecondsPerSecond);
        return NextBallot();
    }

    internal OperationId NextOperation(OperationId after = default) =>
        new(id, _operations = Math.Max(Math.Max(_operations, after.Number) + 1, Clock?.Invoke() ?? 0));

    /// <summary>A value under a version that is newer than <paramref name="newest"/> and was never used.</summary>
    internal Versioned Write(Carstamp newest, byte[]? value)
    {
        _time = Math.Max(Math.Max(_time, Configuration.Origin), newest.Time) + 1;
        return new Versioned(new Carstamp(_time, id, 0), NextOperation(), value);
    }

    /// <summary>The version of the next read-modify-write: never below the origin, and so above all that were lost or removed.</summary>
    internal Carstamp Successor(Carstamp version) =>
        version.Time < Configuration.Origin ? new Carstamp(Configuration.Origin, 0, version.Step + 1) : version.Plus(1);

    internal void NoticeBallot(Ballot ballot) => _round = Math.Max(_round, ballot.Round);

    internal void NoticeEpoch(long epoch)
    {
        if (epoch > Configuration.Epoch)
            LaterEpoch = Math.Max(epoch, LaterEpoch ?? 0);
    }

    internal void Finish(QuorumRound round)
    {
        _rounds.Remove(round.Attempt);
        if (round == _update)
            _update = null;
    }

    private void StartWaiting()
    {
        if (_update is not null || _waiting.Count == 0)
            return;
        foreach (var operation in _waiting)
            operation.IsBegun = true;
        _update = new UpdateRound(this, [.. _waiting]);
        _waiting.Clear();
        _update.Start();
    }
}
