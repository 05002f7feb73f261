using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>This silo's proposer for one register, with its running operations. Guarded by the shard's lock.</summary>
internal sealed class HostedRegister(ShardProposers owner, string name, ReplicaConfiguration configuration)
{
    private static readonly TimeSpan ResendAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a read waits before it queries more replicas. Almost all reads finish sooner.</summary>
    private static readonly TimeSpan WidenAfter = TimeSpan.FromMilliseconds(50);

    private readonly RegisterProposer _proposer = new(name, Random.Shared.NextInt64(1, long.MaxValue), configuration)
    {
        Rank = owner.Ranks.Of,
        Clock = owner.Clock,
        OwnReplica = owner.OwnReplica,
    };

    private readonly List<LocalOp> _ops = [];
    private TimeSpan _resendAt;
    private TimeSpan _widenAt;
    private (RegisterReply Reply, TimeSpan AsOf)? _lastRead;
    private RegisterPromise? _lastSettled;

    public string Name => name;

    public int Shard => owner.Shard;

    /// <summary>Whether operations or rounds are in progress.</summary>
    public bool IsBusy => _ops.Count > 0 || _proposer.Active > 0;

    /// <summary>When the last operation began.</summary>
    public TimeSpan UsedAt { get; private set; }

    public bool IsBehind => _proposer.LaterEpoch is not null;

    /// <summary>Starts an operation. The caller takes its requests afterward, so that operations started together share messages.</summary>
    public void Begin(LocalOp op, TimeSpan now, Action<LocalOp> blocking)
    {
        UsedAt = now;
        if (op.Op is { IsRead: true, Level: ConsistencyKind.BoundedStaleness, MaxVersions: null } && _lastRead is var (reply, asOf)
            && now - asOf <= op.Op.MaxAge)
        {
            op.End(reply with { Staleness = now - asOf, VersionsBehind = null });
            return;
        }

        if (!IsBusy)
            (_resendAt, _widenAt) = (now + ResendAfter, now + WidenAfter);
        if (op.Op.Kind == RegisterOpKind.Settle)
            _lastSettled = op.Op.Promise;
        _ops.Add(op);
        op.Begin(_proposer, RepeatOrEnd);

        // A client's next operation often overtakes the end of its transaction. Looking up the decision would take three round trips.
        void RepeatOrEnd(LocalOp ended)
        {
            if (ended is { Ended: null, BlockingContent.Pending: { } pending } && pending.Promise == _lastSettled)
                ended.Begin(_proposer, again => End(again, now, blocking));
            else
                End(ended, now, blocking);
        }
    }

    /// <summary>Takes the outgoing requests. Call without holding the shard's lock.</summary>
    public void TakeCalls(List<OutgoingCall> calls) => owner.Receive(this, answer: null, calls);

    /// <summary>Passes a response to the proposer. Call without holding the shard's lock.</summary>
    public void Receive(string replica, long attempt, ReplicaResponse response, List<OutgoingCall> further) =>
        owner.Receive(this, (replica, attempt, response), further);

    /// <summary>Passes the response, if any, to the proposer and takes the outgoing requests.</summary>
    public void Continue((string Replica, long Attempt, ReplicaResponse Response)? answer, List<OutgoingCall> calls)
    {
        if (answer is var (replica, attempt, response))
            _proposer.Receive(replica, attempt, response);
        Take(calls);
    }

    public void Configure(ReplicaConfiguration next, List<OutgoingCall> calls)
    {
        _proposer.Configure(next);
        Take(calls);
    }

    /// <summary>Times out overdue operations and resends unanswered requests.</summary>
    public void Tick(TimeSpan now, List<OutgoingCall> calls)
    {
        foreach (var late in _ops.FindAll(op => op.Deadline <= now))
            GiveUp(late);
        if (now >= _widenAt)
        {
            _widenAt = now + WidenAfter;
            foreach (var slow in _proposer.Widen())
                owner.Ranks.RecordTimeout(slow);
            Take(calls);
        }

        if (!_proposer.IsYielding && now < _resendAt)
            return;

        // Add jitter, so that competing proposers do not retry in lockstep.
        _resendAt = now + ResendAfter * (0.75 + Random.Shared.NextDouble() / 2);
        _proposer.Resend();
        Take(calls);
    }

    /// <summary>Caches a bounded read under its start time: its result was the newest value at some moment after that.</summary>
    private void End(LocalOp op, TimeSpan began, Action<LocalOp> blocking)
    {
        _ops.Remove(op);
        if (op.IsBlocked)
            blocking(op);
        if (op.Op is { IsRead: true, Level: ConsistencyKind.BoundedStaleness, MaxVersions: null }
            && op.Ended is { Kind: RegisterReplyKind.Done } reply)
        {
            _lastRead = (reply, began);
        }
    }

    private void GiveUp(LocalOp op)
    {
        _ops.Remove(op);
        if (op.Op.IsRead)
        {
            _proposer.Abandon(op.Operation!);
            op.End(RegisterReply.NoQuorum);
        }
        else
        {
            op.End(_proposer.TryWithdraw(op.Operation!) ? RegisterReply.NoQuorum : new RegisterReply(RegisterReplyKind.NoQuorumUnknown));
        }
    }

    private void Take(List<OutgoingCall> calls)
    {
        foreach (var call in _proposer.TakeCalls())
            calls.Add(new OutgoingCall(this, call));
    }
}
