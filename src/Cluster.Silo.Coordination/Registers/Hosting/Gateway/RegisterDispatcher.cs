using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Runs clients' operations on this silo's proposers, or forwards them to their home. Thread-safe.</summary>
internal sealed partial class RegisterDispatcher(
    ReplicaHosts hosts, ReplicaRouter router, RegisterHomes homes, RegisterConfigurations configurations, ConvergentReplicas convergent,
    WeakOps weak, RegisterMeasures measures, ReplicaRanks ranks, TimeProvider time, BackgroundClock clock, IFatalErrorHandler fatal,
    RegisterSpace space, ReplicaVoter voter, ILogger<RegisterDispatcher> logger)
    : SiloLoop(fatal), ILocalRegisters
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>The number of fast ticks after the last operation completes. They flush requests held back for batching.</summary>
    private const int TrailingTicks = 5;

    /// <summary>How long a response waits for slow operations. After that, the caller must poll for their outcomes.</summary>
    private static readonly TimeSpan MaxResponseDelay = TimeSpan.FromMilliseconds(40);

    /// <summary>The same for a lone operation, whose wait delays no other response. Between zones, a poll costs a round trip.</summary>
    private static readonly TimeSpan MaxLoneResponseDelay = TimeSpan.FromMilliseconds(150);

    /// <summary>The polling interval for a watched register that has no replica on this silo.</summary>
    private static readonly TimeSpan WatchPollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long homes are cached, and so how long a silo may keep sending to a home that has left the cluster.</summary>
    private static readonly TimeSpan HomeCacheDuration = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan CollectTimeout = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(1);

    private readonly ShardProposers[] _shards =
        [.. Enumerable.Range(0, RegisterShards.Count).Select(shard => new ShardProposers(shard, ranks, time))];

    private readonly ConcurrentDictionary<string, ForwardRoute> _routes = new(StringComparer.Ordinal);
    private readonly OpTable _ops = new(time);
    private readonly LoopPause _pause = new(TickInterval, time);
    private readonly long _began = time.GetTimestamp();
    private volatile KnownHomes? _homes;

    /// <summary>This silo's monotonic clock.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    public TimeProvider Time => time;

    /// <summary>Starts clients' operations and responds promptly, reporting unfinished ones as pending.</summary>
    /// <param name="ops">The operations.</param>
    /// <param name="isHome">Whether to run them here, even if another silo appears to be their home.</param>
    public async Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, bool isHome)
    {
        var (homes, began) = (CurrentHomes(), Now);
        var (replies, prompt) = Begin(ops, isHome ? null : homes);
        var delay = ops is [{ Kind: not RegisterOpKind.Watch }] ? MaxLoneResponseDelay : MaxResponseDelay;
        await prompt.WaitAsync(delay, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var elsewhere = isHome || Array.TrueForAll(ops, op => homes[op.Shard] == hosts.Local)
            ? []
            : ops.Select(op => op.Shard).Distinct().Where(shard => homes[shard] != hosts.Local)
                .Select(shard => KeyValuePair.Create(shard, homes[shard])).ToArray();
        var answers = Answer(replies);
        _ops.Compact(ops, answers);
        if (!isHome)
            Measure(ops, replies, answers, began);

        // A caller retries a read whose response is lost. It polls only for reads reported as pending, so only those are recorded.
        if (Array.Exists(answers, answer => answer.Kind == RegisterReplyKind.Pending))
            _ops.Add(ops, replies, index => ops[index].IsRead && answers[index].Kind == RegisterReplyKind.Pending);
        return new RegisterBatchReply(hosts.Local, answers, elsewhere, hosts.IsCutOff);
    }

    /// <summary>
    /// Runs a strong operation to completion on this silo's proposers, regardless of its home. Meant for registers that only this silo
    /// writes.
    /// </summary>
    public Task<RegisterReply> ExecuteHereAsync(RegisterOp op)
    {
        var local = ToLocal(op, Now);
        Send([Begin(local, Now)]);
        return local.Reply;
    }

    /// <summary>Whether a quorum of the register's replicas responds before the deadline, waiting at most one second.</summary>
    public async Task<bool> HasQuorumAsync(RegisterOp op, TimeSpan deadline)
    {
        var left = deadline - Now < QuorumTimeout ? deadline - Now : QuorumTimeout;
        if (left <= TimeSpan.Zero)
            return false;
        var reply = await ExecuteHereAsync(
            new RegisterOp { Id = NextId(), Name = op.Name, Durability = op.Durability, Kind = RegisterOpKind.Read, Timeout = left });
        return reply.Kind == RegisterReplyKind.Done;
    }

    /// <summary>Starts several strong operations together on this silo's proposers, regardless of their homes.</summary>
    /// <param name="ops">The operations with their completion callbacks. A callback runs under a lock and must be brief.</param>
    public void ExecuteHere(IReadOnlyList<(RegisterOp Op, Action<RegisterReply> Ended)> ops)
    {
        var (now, begun) = (Now, new HostedRegister?[ops.Count]);
        for (var index = 0; index < begun.Length; index++)
        {
            begun[index] = Begin(
                new LocalOp(ops[index].Op, now + ops[index].Op.Timeout, hosts.Local, time) { OnCompleted = ops[index].Ended }, now);
        }
        Send(begun);
    }

    /// <summary>
    /// Runs an in-process caller's operation without a message if the local replica suffices. Runs synchronously unless it needs the disk.
    /// </summary>
    public Task<RegisterReply>? TryExecute(RegisterOp op)
    {
        if (!op.IsWeak || !weak.CanServe(op.Shard))
            return null;
        var began = time.GetTimestamp();
        if (!WeakOps.IsImmediate(op))
            return op.Level == ConsistencyKind.Eventual && op.Convergent is null ? ExecuteLocalAsync(op, began) : null;
        var reply = weak.Execute(op);
        measures.Count(op, reply, time.GetElapsedTime(began));
        return Task.FromResult(reply);
    }

    /// <summary>Applies a timeout, so that a hung disk cannot block the caller forever.</summary>
    private async Task<RegisterReply> ExecuteLocalAsync(RegisterOp op, long began)
    {
        // Leave the calling grain's scheduler.
        var carriedOut = Task.Run(() => weak.ExecuteAsync(op));
        await ((Task)carriedOut).WaitAsync(op.Timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var reply = carriedOut.IsCompletedSuccessfully ? Completed(carriedOut) : RegisterReply.Unknown;
        measures.Count(op, reply, time.GetElapsedTime(began));
        return reply;
    }

    /// <summary>Waits briefly for any of the operations to complete, and returns the state of all of them.</summary>
    public async Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] keys, bool isHome)
    {
        var replies = new Task<RegisterReply>[keys.Length];
        for (var index = 0; index < keys.Length; index++)
            replies[index] = _ops.Find(keys[index].Id) ?? AskHome(keys[index], isHome);
        await ((Task)Task.WhenAny(replies)).WaitAsync(CollectTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new RegisterBatchReply(hosts.Local, Answer(replies), [], hosts.IsCutOff);
    }

    /// <summary>Invalidates the cached homes.</summary>
    public void InvalidateHomes() => _homes = null;

    /// <summary>Sends an operation to another home after the previous one failed to respond.</summary>
    public void Reroute(RegisterCall call)
    {
        var left = call.Deadline - Now;
        if (left <= TimeSpan.Zero)
        {
            call.EndUnanswered();
            return;
        }

        call.Shorten(left);
        InvalidateHomes();
        var home = CurrentHomes()[call.Op.Shard];
        if (home != hosts.Local)
            RouteTo(home).Sender.Send(call);
        else
            _ = EndWithAsync(call, Begin([call.Op], homes: null).All[0]);
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        configurations.Changed += Configure;
        if (configurations.Latest is { } map)
            Configure(map);
        var roundsLeft = TrailingTicks;
        try
        {
            while (true)
            {
                var isSignaled = roundsLeft > 0
                    ? await _pause.WaitAsync(TickInterval, stopping)
                    : await _pause.WaitAsync(clock.NextTick(Schedule.Proposers.Interval), stopping);
                Tick();
                roundsLeft = isSignaled || Array.Exists(_shards, shard => shard.IsBusy) ? TrailingTicks : Math.Max(0, roundsLeft - 1);
            }
        }
        finally
        {
            configurations.Changed -= Configure;
        }
    }

    /// <summary>Records metrics for completed operations now, and for pending ones when they complete.</summary>
    private void Measure(RegisterOp[] ops, Task<RegisterReply>[] replies, RegisterReply[] answers, TimeSpan began)
    {
        var took = Now - began;
        for (var index = 0; index < ops.Length; index++)
        {
            if (ops[index].IsVote)
                continue;
            if (answers[index].Kind != RegisterReplyKind.Pending)
                measures.Count(ops[index], answers[index], took);
            else
                _ = MeasureAsync(ops[index], replies[index], began);
        }
    }

    private async Task MeasureAsync(RegisterOp op, Task<RegisterReply> reply, TimeSpan began) =>
        measures.Count(op, await reply, Now - began);

    private static async Task EndWithAsync(RegisterCall call, Task<RegisterReply> reply) => call.End(await reply);

    /// <summary>Starts operations. If homes are given, forwards the operations whose home is another silo.</summary>
    /// <returns>
    /// Each operation's reply, and a task that completes when the non-waiting operations have. Watches and operations queued after earlier
    /// ones on their register count as waiting. If every operation is waiting, the task covers all of them.
    /// </returns>
    private (Task<RegisterReply>[] All, Task Prompt) Begin(RegisterOp[] ops, string[]? homes)
    {
        var (now, begun) = (Now, new List<(LocalOp Op, HostedRegister? Register)>());
        var (others, watches, batch) = (new List<Task>(), new List<Task>(), new OpBatch());
        var forwards = new Dictionary<string, List<RegisterCall>>(StringComparer.Ordinal);
        var replies = new Task<RegisterReply>[ops.Length];
        for (var index = 0; index < ops.Length; index++)
        {
            var op = ops[index];
            var home = homes is null ? hosts.Local : op.IsWeak ? weak.SiloFor(op.Shard, homes[op.Shard]) : homes[op.Shard];
            if (op.IsVote)
            {
                others.Add(replies[index] = voter.VoteAsync(op));
            }
            else if (home != hosts.Local)
            {
                var call = new RegisterCall(op, now + op.Timeout);
                if (!forwards.TryGetValue(home, out var calls))
                    forwards.Add(home, calls = []);
                calls.Add(call);
                others.Add(replies[index] = call.Reply);
            }
            else if (op.IsWeak)
            {
                others.Add(replies[index] = configurations.Serving.IsCompleted ? weak.ExecuteAsync(op) : ExecuteOnceServedAsync(op));
            }
            else if (op.Kind == RegisterOpKind.Watch)
            {
                watches.Add(replies[index] = WatchAsync(op));
            }
            else
            {
                var local = ToLocal(op, now);
                begun.Add((local, Begin(local, now)));
                replies[index] = local.Reply;
            }
        }

        // Record writes before sending anything, so that a poll finds every write that another silo may have received.
        _ops.Add(ops, replies, index => !ops[index].IsRead);
        Send(begun.Select(op => op.Register));
        foreach (var (home, calls) in forwards)
            RouteTo(home).Sender.Send([.. calls]);
        var eachWaits = others.Count == 0 && begun.TrueForAll(op => op.Op.IsWaiting);
        foreach (var (op, _) in begun)
        {
            if (eachWaits || !op.IsWaiting)
                batch.Add(op);
        }

        foreach (var other in eachWaits ? watches : others)
            batch.Add(other);
        batch.Close();
        return (replies, batch.Done);
    }

    /// <summary>
    /// Delays a weaker operation until the register's replicas are known. Otherwise this silo might report the register as absent, or
    /// accept a write that never reaches a replica.
    /// </summary>
    private async Task<RegisterReply> ExecuteOnceServedAsync(RegisterOp op)
    {
        var deadline = Now + op.Timeout;
        await configurations.Serving.WaitAsync(op.Timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return configurations.Serving.IsCompleted ? await RunAsync(op with { Timeout = deadline - Now }) : RegisterReply.NoQuorum;
    }

    private LocalOp ToLocal(RegisterOp op, TimeSpan now) => new(op, now + op.Timeout, hosts.Local, time);

    private HostedRegister? Begin(LocalOp local, TimeSpan now)
    {
        if (space.Refuse(local.Op) is { } refusal)
        {
            local.End(refusal);
            return null;
        }

        var begun = _shards[local.Op.Shard].Begin(local, now, Resume);
        _pause.Signal();
        return begun;
    }

    /// <summary>Sends the replica requests of operations that have just started.</summary>
    private void Send(IEnumerable<HostedRegister?> begun)
    {
        var outgoing = new List<OutgoingCall>();
        foreach (var register in begun)
            register?.TakeCalls(outgoing);
        router.Send(outgoing);
    }

    /// <summary>
    /// Repeats strong reads until the version differs. Reads whenever the local replica changes, and also periodically, in case this silo
    /// has no replica or missed the change.
    /// </summary>
    private async Task<RegisterReply> WatchAsync(RegisterOp op)
    {
        var deadline = Now + op.Timeout;
        while (true)
        {
            var change = convergent.Shard(op.Shard).ChangeOf(ConvergentShard.ValueKey(op.Shard, op.Name));
            var left = deadline - Now;
            var reply = await ExecuteHereAsync(op with { Kind = RegisterOpKind.Read, Timeout = left > TickInterval ? left : TickInterval });
            if (reply.Kind != RegisterReplyKind.Done || reply.Version != op.Expected || Now >= deadline)
                return reply;
            await change.WaitAsync(WatchPollInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private RegisterReply[] Answer(Task<RegisterReply>[] replies)
    {
        var answers = new RegisterReply[replies.Length];
        for (var index = 0; index < replies.Length; index++)
            answers[index] = Explain(replies[index].IsCompletedSuccessfully ? Completed(replies[index]) : RegisterReply.Pending);
        return answers;
    }

    /// <summary>Adds the reason for the missing quorum, if this silo knows it.</summary>
    private RegisterReply Explain(RegisterReply reply) =>
        reply is { Kind: RegisterReplyKind.NoQuorum or RegisterReplyKind.NoQuorumUnknown or RegisterReplyKind.Pending, Reason: null }
            && FindReason() is { } reason
            ? reply with { Reason = reason }
            : reply;

    /// <summary>Another silo's full disk does not explain a delay while the rest have a quorum.</summary>
    private string? FindReason() => configurations.Problem?.Reason ?? space.StalledByFullDisks.Values.FirstOrDefault();

#pragma warning disable RS0030 // The task has completed.
    private static RegisterReply Completed(Task<RegisterReply> reply) => reply.Result;
#pragma warning restore RS0030

    private Task<RegisterReply> AskHome(RegisterOpKey key, bool isHome)
    {
        var home = isHome ? hosts.Local : CurrentHomes()[key.Shard];
        if (home == hosts.Local)
            return Task.FromResult(RegisterReply.NotKnown);

        // Only poll for the outcome. Restarting the operation could apply it twice.
        var call = new RegisterCall(
            new RegisterOp
            {
                Id = key.Id,
                Name = key.Name,
                Durability = key.Durability,
                Kind = RegisterOpKind.Write,
                Timeout = CollectTimeout,
            },
            Now + CollectTimeout);
        RouteTo(home).Sender.Collect([call]);
        return call.Reply;
    }

    private ForwardRoute RouteTo(string silo) => _routes.GetOrAdd(silo, name => new ForwardRoute(this, hosts, homes, name));

    private string[] CurrentHomes() =>
        (_homes is { } known && Now - known.At <= HomeCacheDuration ? known : _homes = new KnownHomes(Now, homes.All())).Homes;

    private void Configure(RegisterMap map)
    {
        InvalidateHomes();
        var outgoing = new List<OutgoingCall>();
        for (var shard = 0; shard < _shards.Length; shard++)
            _shards[shard].Configure(map.Shards[shard], Now, outgoing);
        router.Send(outgoing);
    }

    private void Tick()
    {
        var (now, isBehind, outgoing) = (Now, false, new List<OutgoingCall>());
        var isCrowded = ShardProposers.AreOverLimit(_shards);
        foreach (var shard in _shards)
            isBehind |= shard.Tick(now, isCrowded, outgoing);
        router.Send(outgoing);
        router.Flush();
        _ops.Age();
        SettleAbandoned();
        if (isBehind)
            configurations.Refresh();
    }

    private sealed record KnownHomes(TimeSpan At, string[] Homes);
}
