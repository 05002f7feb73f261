using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <remarks>
/// Blocked operations wait here. An operation that finds a transaction's promise waits until the promise is settled. An operation that
/// another proposer has preempted waits until its outcome is known.
/// </remarks>
internal sealed partial class RegisterDispatcher
{
    /// <summary>
    /// How long a blocked operation waits for an undecided promise before aborting it. This affects only whether slow transactions commit,
    /// never correctness.
    /// </summary>
    private static readonly TimeSpan PromiseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The retry delay when a decision register is unreachable.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    private static readonly Guid Client = Guid.NewGuid();
    private static long _numbers;

    private readonly ConcurrentDictionary<(string Register, Carstamp At), Lazy<Task>> _settling = new();
    private TimeSpan _sweepAt;

    /// <summary>Called under a shard's lock, so it only schedules the work.</summary>
    private void Resume(LocalOp op) =>
        _ = Task.Run(() => op.PreemptedChange is { } change ? ResolveAndResumeAsync(op, change) : SettleAndResumeAsync(op));

    /// <summary>
    /// Completes a preempted operation that took effect, or restarts one that did not. Two silos preempt each other when both act as a
    /// register's home, for example while one is slow. Replicas remember for a while which changes they accepted.
    /// </summary>
    private async Task ResolveAndResumeAsync(LocalOp op, ProposedChange change)
    {
        if (op.TryEndPreempted(await TraceAsync(op, change)))
            return;
        if (Now >= op.Deadline)
            op.End(RegisterReply.NoQuorum);
        else
            Send([Begin(op, Now)]);
    }

    /// <summary>Queries all replicas, retrying on timeouts, until one knows the outcome or the deadline passes.</summary>
    private async Task<bool?> TraceAsync(LocalOp op, ProposedChange change)
    {
        var silent = configurations.Latest?.Shards[op.Op.Shard].Members.Select(member => member.Name).ToList() ?? [];
        while (silent.Count > 0 && Now < op.Deadline)
        {
            var asked = silent.ConvertAll(silo => TraceAsync(silo, op.Op, change));
            silent = [];
            await foreach (var answer in Task.WhenEach(asked))
            {
                var (silo, isSilent, isChosen) = await answer;
                if (isChosen is not null)
                    return isChosen;
                if (isSilent)
                    silent.Add(silo);
            }
        }

        return null;
    }

    private async Task<(string Silo, bool IsSilent, bool? IsChosen)> TraceAsync(string silo, RegisterOp op, ProposedChange change)
    {
        try
        {
            return (silo, false, hosts.Find(silo) is { } host ? await host.TraceAsync(op.Shard, op.Name, change) : null);
        }
        catch (Exception failure)
        {
            // Retry only timeouts. A silo that has left will never know the outcome.
            logger.CallsLost(failure, 1, silo);
            return (silo, failure is TimeoutException, null);
        }
    }

    private async Task SettleAndResumeAsync(LocalOp op)
    {
        try
        {
            var blocking = op.BlockingContent!;
            if (op.Op.Promise is null)
            {
                // Operations blocked by the same promise share one task. It ends at the first one's deadline, so the others check again.
                var key = (op.Op.Name, blocking.Pending!.At);
                var settling = new Lazy<Task>(() => SettleAsync(op, blocking));
                var shared = _settling.GetOrAdd(key, settling);
                try
                {
                    await shared.Value;
                }
                finally
                {
                    _settling.TryRemove(KeyValuePair.Create(key, shared));
                }
            }
            else
            {
                await SettleAsync(op, blocking);
            }

            if (Now >= op.Deadline)
                op.End(RegisterReply.NoQuorum);
            else
                Send([Begin(op, Now)]);
        }
        catch (Exception failure)
        {
            // The operation has changed nothing yet. Report that to the caller, and log the cause.
            logger.Throttled().ReplicaFailed(failure, op.Op.Shard);
            op.End(RegisterReply.NoQuorum);
        }
    }

    /// <summary>Settles a promise, or gives up at the operation's deadline.</summary>
    private Task SettleAsync(LocalOp op, RegisterContent blocking) =>
        new Settling(this, op, blocking, time).RunAsync(op.Op.Promise, op.Op.IsRead, PromiseTimeout, op.Deadline);

    private RegisterOp PromiseOp(string register, RegisterOpKind kind, LocalOp on, TimeSpan? timeout)
    {
        var left = on.Deadline - Now;
        return new RegisterOp
        {
            Id = NextId(),
            Name = register,
            Kind = kind,
            Timeout = timeout is { } shorter && shorter < left ? Longer(shorter, RetryDelay) : left,
        };
    }

    /// <summary>Settles old promises that no operation has run into, since their coordinator may have died. Call periodically.</summary>
    private void SettleAbandoned()
    {
        var now = Now;
        if (now < _sweepAt)
            return;
        _sweepAt = now + PromiseTimeout;
        foreach (var register in convergent.Promises.OlderThan(PromiseTimeout * 2))
        {
            if (CurrentHomes()[RegisterShards.Of(register)] == hosts.Local)
                _ = RunAsync(new RegisterOp { Id = NextId(), Name = register, Kind = RegisterOpKind.Read, Timeout = PromiseTimeout * 4 });
        }
    }

    private static RegisterOpId NextId() => new(Client, Interlocked.Increment(ref _numbers));

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>Runs an operation that this silo issued, locally or at the register's home.</summary>
    private Task<RegisterReply> RunAsync(RegisterOp op) => Begin([op], CurrentHomes()).All[0];

    private sealed class Settling(RegisterDispatcher dispatcher, LocalOp op, RegisterContent blocking, TimeProvider time)
        : PromiseSettling(blocking, PromiseRules.Standard)
    {
        private RegisterOpKind _lookup = RegisterOpKind.Read;
        private RegisterVersion _known = RegisterVersion.None;

        protected override TimeSpan Now => dispatcher.Now;

        protected override async Task<bool?> AskAsync(TimeSpan wait)
        {
            // Read the decision register once, then watch it. The watch may also return for another promise's decision.
            var found = await TryAsync(dispatcher.PromiseOp(Promise.DecisionRegister, _lookup, op, wait) with { Expected = _known });
            (_lookup, _known) = (RegisterOpKind.Watch, found?.Version ?? _known);
            return DecisionOf(found);
        }

        protected override async Task<bool?> BreakAsync() => DecisionOf(
            await TryAsync(dispatcher.PromiseOp(Promise.DecisionRegister, RegisterOpKind.Decide, op, null) with { Promise = Promise }));

        protected override async Task<bool> SettleAsync(bool isCommitted) => await TryAsync(
            dispatcher.PromiseOp(op.Op.Name, RegisterOpKind.Settle, op, null) with
            {
                Promise = Promise,
                IsCommitted = isCommitted,
            }) is not null;

        protected override void Answer(RegisterContent content) => op.End(new RegisterReply(
            RegisterReplyKind.Done, content.Version.ToVersion(), StoredValue.Unwrap(content.Stored, time.GetUtcNow()), "", TimeSpan.Zero,
            ExpiresAt: StoredValue.EndMilliseconds(content.Stored)));

        private bool? DecisionOf(RegisterReply? reply) => reply is { } done ? DecisionRegisters.Find(done.Value, Promise) : null;

        /// <summary>Returns null, after a pause, if the operation fails.</summary>
        private async Task<RegisterReply?> TryAsync(RegisterOp request)
        {
            if (await dispatcher.RunAsync(request) is { Kind: RegisterReplyKind.Done } reply)
                return reply;

            await Task.Delay(RetryDelay, time);
            return null;
        }
    }
}
