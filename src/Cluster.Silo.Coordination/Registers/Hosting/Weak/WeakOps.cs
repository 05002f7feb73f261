using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Runs the operations that need only the local replica, or a specified number of replicas.</summary>
internal sealed class WeakOps(
    ReplicaHosts hosts, ConvergentReplicas replicas, RegisterSpace space, TimeProvider time, ILogger<WeakOps> logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether this silo has a writable replica of the shard. A replica on a full disk becomes increasingly stale.</summary>
    public bool CanServe(int shard) => HasReplica(shard) && replicas.HasRoom(shard);

    /// <summary>Chooses the silo to run a weaker operation that a client has sent to this silo.</summary>
    public string SiloFor(int shard, string home)
    {
        if (CanServe(shard))
            return hosts.Local;
        if (home != hosts.Local || !HasReplica(shard))
            return home;
        return replicas.Members(shard).Intersect(hosts.Names).FirstOrDefault(silo => silo != home && !hosts.IsUnreachable(silo), home);
    }

    /// <summary>Whether an operation completes synchronously, without waiting for a disk or another silo.</summary>
    public static bool IsImmediate(RegisterOp op) => op.Convergent is not null
        ? op.IsRead
        : op.Kind switch
        {
            RegisterOpKind.Read => op.Level is ConsistencyKind.Eventual or ConsistencyKind.Weak,
            RegisterOpKind.Write =>
                op.Level == ConsistencyKind.Weak || op is { Level: ConsistencyKind.Eventual, Durability: RegisterDurability.Replicated },
            _ => false,
        };

    /// <summary>Runs an operation. Never throws: the reply reports failures.</summary>
    public Task<RegisterReply> ExecuteAsync(RegisterOp op) => IsImmediate(op) ? Task.FromResult(Execute(op)) : BeginAndWaitAsync(op);

    /// <summary>Runs an operation for which <see cref="IsImmediate"/> is true.</summary>
    public RegisterReply Execute(RegisterOp op)
    {
        try
        {
            return (op.Convergent, op.IsRead) switch
            {
                ({ } change, _) => ReadConvergent(op, change),
                (_, true) => Read(op),
                _ => Write(op).Reply,
            };
        }
        catch (Exception failure)
        {
            logger.Throttled().ReplicaFailed(failure, op.Shard);
            return op.IsRead ? RegisterReply.NoQuorum : RegisterReply.Unknown;
        }
    }

    private async Task<RegisterReply> BeginAndWaitAsync(RegisterOp op)
    {
        try
        {
            return await BeginAsync(op);
        }
        catch (Exception failure)
        {
            logger.Throttled().ReplicaFailed(failure, op.Shard);
            return op.IsRead ? RegisterReply.NoQuorum : RegisterReply.Unknown;
        }
    }

    private Task<RegisterReply> BeginAsync(RegisterOp op) => (op.IsRead, op.Level) switch
    {
        _ when op.Convergent is { } change => ConvergeAsync(op, change),
        (true, ConsistencyKind.Session) => ReadForSessionAsync(op),
        (true, ConsistencyKind.Replicas) => ReadFromSeveralAsync(op),
        (true, _) => Task.FromResult(Read(op)),
        _ => WriteAsync(op),
    };

    private async Task<RegisterReply> WriteAsync(RegisterOp op)
    {
        var members = replicas.Members(op.Shard);
        if (op.Level == ConsistencyKind.Replicas && op.Replicas > members.Count)
            return RegisterReply.NoQuorum;
        var (done, written, durable) = Write(op);
        if (written is null)
            return done;
        await durable;
        if (op.Level != ConsistencyKind.Replicas || op.Replicas == 1)
            return done;

        var (key, state) = (ConvergentShard.ValueKey(op.Shard, op.Name), ConvergentCodec.EncodeState(ConvergentState.Of(written)));
        var acknowledged = await AskAsync(op, members, op.Replicas - 1, async host =>
        {
            await host.MergeStateAsync(op.Shard, key, state);
            return true;
        });
        return acknowledged.Count >= op.Replicas - 1 ? done : new RegisterReply(RegisterReplyKind.NoQuorumUnknown);
    }

    /// <summary>Writes to the local replica. The returned value is null if the write was rejected.</summary>
    private (RegisterReply Reply, LastWriterWins? Written, Task Durable) Write(RegisterOp op)
    {
        if (space.Refuse(op) is { } refusal)
            return (refusal, null, Task.CompletedTask);
        if (!replicas.ClockOf(op.Shard).TryWitness(op.Newest.ToTime()))
            return (RegisterReply.ClockAhead, null, Task.CompletedTask);
        var stored = StoredValue.Wrap(op.Value, StoredValue.EndAfter(op.TimeToLive, time));
        var shard = replicas.Shard(op.Shard);
        var (written, durable) = shard.Write(
            ConvergentShard.ValueKey(op.Shard, op.Name),
            state =>
            {
                var over = shard.Over(state, op.Floor.ToCarstamp());
                var value = new LastWriterWins(new WeakVersion(over, replicas.ClockOf(op.Shard).Next()), stored);
                return (ConvergentState.Of(value), value);
            },
            isUrgent: !IsImmediate(op));
        return (new RegisterReply(RegisterReplyKind.Done, written.Version.ToVersion(), null, hosts.Local), written, durable);
    }

    private async Task<RegisterReply> ConvergeAsync(RegisterOp op, ConvergentChange change)
    {
        if (space.Refuse(op) is { } refusal)
            return refusal;
        var (_, durable) = replicas.Shard(op.Shard).Write(KeyOf(op, change), state => (Delta(state, change), true));
        await durable;
        return new RegisterReply(RegisterReplyKind.Done, default, null, hosts.Local);
    }

    private RegisterReply ReadConvergent(RegisterOp op, ConvergentChange change)
    {
        var (state, staleness) = replicas.Shard(op.Shard).Read(KeyOf(op, change));
        var entries = state.Map?.Entries.Select(entry => KeyValuePair.Create(entry.Key, entry.Value)).ToArray() ?? [];
        return new RegisterReply(RegisterReplyKind.Done, default, null, hosts.Local, staleness, state.Counter?.Value ?? 0, entries);
    }

    private static string KeyOf(RegisterOp op, ConvergentChange change) => (char)change.Type + op.Name;

    private ConvergentState Delta(ConvergentState state, ConvergentChange change)
    {
        if (change.IsCounter)
            return ConvergentState.Of((state.Counter ?? Counter.Empty).Add(replicas.Actor, change.Amount));
        var map = state.Map ?? ObservedRemoveMap<string, byte[]>.Empty;
        return ConvergentState.Of(change.Value is { } value ? map.Put(replicas.Actor, change.Key, value) : map.Remove(change.Key));
    }

    private async Task<RegisterReply> ReadForSessionAsync(RegisterOp op)
    {
        var (began, floor) = (time.GetTimestamp(), op.Floor.ToWeak());
        while (true)
        {
            if (HasReached(op, floor))
                return Read(op);
            if (time.GetElapsedTime(began) >= op.Timeout)
                return RegisterReply.TooStale;

            // The session has seen a newer version than this replica has. Fetch it from the other replicas.
            await ReadRepairAsync(op, replicas.Members(op.Shard), 1);
            if (!HasReached(op, floor))
                await Task.Delay(Pause, time);
        }
    }

    private async Task<RegisterReply> ReadFromSeveralAsync(RegisterOp op)
    {
        var members = replicas.Members(op.Shard);
        if (op.Replicas > members.Count)
            return RegisterReply.NoQuorum;
        var answers = op.Replicas == 1 ? 0 : await ReadRepairAsync(op, members, op.Replicas - 1);
        return answers >= op.Replicas - 1 ? Read(op) : RegisterReply.NoQuorum;
    }

    /// <summary>Merges other replicas' states, and sends the result to the stale replicas.</summary>
    /// <returns>The number of other replicas that responded.</returns>
    private async Task<int> ReadRepairAsync(RegisterOp op, IReadOnlyList<string> members, int wanted)
    {
        var key = ConvergentShard.ValueKey(op.Shard, op.Name);
        var repair = new ReadRepair<ConvergentState>(ConvergentState.Empty);
        repair.Add(hosts.Local, Peek(op));
        foreach (var (silo, state) in await AskAsync(op, members, wanted, host => host.ReadStateAsync(op.Shard, key)))
            repair.Add(silo, ConvergentCodec.DecodeState(state));

        var merged = ConvergentCodec.EncodeState(repair.Merged);
        foreach (var lagging in repair.Lagging)
        {
            if (lagging != hosts.Local)
                _ = NotifyAsync(lagging, host => host.MergeStateAsync(op.Shard, key, merged));
            else if (replicas.Shard(op.Shard).Merge(key, repair.Merged) is var durable && replicas.HasRoom(op.Shard))
                await durable; // On a full disk the read is answered from memory.
        }

        return repair.Answers - 1;
    }

    /// <summary>Calls all other replicas. Returns when enough have responded, no call is left, or the operation times out.</summary>
    private async Task<IReadOnlyList<(string Silo, TAnswer Answer)>> AskAsync<TAnswer>(
        RegisterOp op, IReadOnlyList<string> members, int wanted, Func<Messages.IReplicaHost, Task<TAnswer>> ask)
    {
        var asked = members.Where(member => member != hosts.Local).Select(member => TryAskAsync(member, ask)).ToList();
        var answers = new List<(string, TAnswer)>();
        var deadline = Task.Delay(op.Timeout, time);
        while (answers.Count < wanted && asked.Count > 0)
        {
            var first = await Task.WhenAny([.. asked, deadline]);
            if (first == deadline)
                break;
            var answered = (Task<(string Silo, bool IsAnswered, TAnswer? Answer)>)first;
            asked.Remove(answered);
            if (await answered is { IsAnswered: true } one)
                answers.Add((one.Silo, one.Answer!));
        }

        return answers;
    }

    private async Task<(string Silo, bool IsAnswered, TAnswer? Answer)> TryAskAsync<TAnswer>(
        string silo, Func<Messages.IReplicaHost, Task<TAnswer>> ask)
    {
        try
        {
            return hosts.Find(silo) is { } host ? (silo, true, await ask(host)) : (silo, false, default);
        }
        catch (Exception failure)
        {
            logger.CallsLost(failure, 1, silo);
            return (silo, false, default);
        }
    }

    private Task NotifyAsync(string silo, Func<Messages.IReplicaHost, Task> notify) => TryAskAsync(silo, async host =>
    {
        await notify(host);
        return true;
    });

    private bool HasReplica(int shard) => replicas.Members(shard).Contains(hosts.Local);

    private ConvergentState Peek(RegisterOp op) => replicas.Peek(op.Shard, ConvergentShard.ValueKey(op.Shard, op.Name));

    private bool HasReached(RegisterOp op, WeakVersion seen) =>
        replicas.Shard(op.Shard).HasReached(ConvergentShard.ValueKey(op.Shard, op.Name), seen);

    private static WeakVersion VersionOf(ConvergentState state) => state.Value?.Version ?? default;

    private RegisterReply Read(RegisterOp op)
    {
        var (state, staleness) = replicas.Shard(op.Shard).Read(ConvergentShard.ValueKey(op.Shard, op.Name));
        var (seen, stored) = (VersionOf(state), state.Value?.Value);
        var version = seen.ToVersion();
        if (seen.At != default)
            return Reply(version, stored);

        // If a strong value has a pending or aborted promise, return the prior value with the version that a compare-and-set would find.
        var content = RegisterContent.Of(new Versioned(seen.Over, default, stored));
        var reply = Reply(content.Version.ToVersion(), content.Stored);
        return content.Version == seen.Over ? reply : reply with { Seen = version };

        RegisterReply Reply(RegisterVersion of, byte[]? value) => new(
            RegisterReplyKind.Done, of, StoredValue.Unwrap(value, time.GetUtcNow()), hosts.Local, staleness,
            ExpiresAt: StoredValue.EndMilliseconds(value));
    }
}
