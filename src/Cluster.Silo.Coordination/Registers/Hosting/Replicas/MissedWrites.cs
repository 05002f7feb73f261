using System.Collections.Concurrent;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Fetches the strong writes that this silo's replicas missed while running: during a network partition, on a full disk, or as the last
/// member to catch up. Anti-entropy finds them. Storing a decided value is safe, since a read's write-back does the same.
/// </summary>
internal sealed class MissedWrites(
    ReplicaHosts hosts,
    ReplicaStorage storage,
    ConvergentReplicas convergent,
    RegisterConfigurations configurations,
    BackgroundClock clock,
    IFatalErrorHandler fatal,
    ILogger<MissedWrites> logger) : SiloLoop(fatal)
{
    private const int PerMessage = 32;

    /// <summary>The number of consecutive checks that must find nothing. Anti-entropy reports a long gap in parts.</summary>
    private const int RequiredQuietChecks = 3;

    private readonly ConcurrentDictionary<(int Shard, string Register), Carstamp> _reported = new();
    private volatile int _quiet = RequiredQuietChecks;

    /// <summary>Whether the replicas lack writes, or did so a moment ago.</summary>
    public bool IsCatchingUp => _quiet < RequiredQuietChecks;

    protected override async Task RunAsync(CancellationToken stopping)
    {
        convergent.MessageReceived = Note;
        while (true)
        {
            // Under load, most reported writes are merely in flight and arrive during the delay.
            var reported = _reported.ToArray();
            await clock.WaitAsync(Schedule.MissedWrites, stopping);
            var shards = reported.GroupBy(write => write.Key.Shard);
            var isBehind = storage.Replicas.IsFull
                || (await Task.WhenAll(shards.Select(writes => RepairAsync(writes.Key, writes, stopping)))).Contains(true);
            _quiet = isBehind ? 0 : Math.Min(_quiet + 1, RequiredQuietChecks);
        }
    }

    private void Note(int shard, ConvergentMessage message)
    {
        if (message is not StatesMessage<ConvergentState> states)
            return;
        foreach (var (key, state) in states.States)
        {
            if (state.Value?.Version.Over is { } version && Lacks(shard, key[1..], version))
                _reported[(shard, key[1..])] = version;
        }
    }

    private bool Lacks(int shard, string register, Carstamp version) => storage.Replicas.Peek(shard, register).Current.Version < version;

    /// <summary>True if the replica lacked a write that another one has, or may still lack one.</summary>
    private async Task<bool> RepairAsync(
        int shard, IEnumerable<KeyValuePair<(int Shard, string Register), Carstamp>> reported, CancellationToken stopping)
    {
        if (configurations.Latest?.Shards[shard] is not { IsActive: true } configuration)
            return false;
        var others = configuration.Members.Select(member => member.Name).Where(name => name != hosts.Local).ToList();
        var (isMember, isBehind) = (others.Count < configuration.Members.Count, false);
        try
        {
            foreach (var writes in reported.Chunk(PerMessage).TakeWhile(_ => !stopping.IsCancellationRequested))
            {
                foreach (var silo in others)
                {
                    string[] names = [.. writes.Where(w => Lacks(shard, w.Key.Register, w.Value)).Select(w => w.Key.Register)];
                    isBehind |= isMember && names.Length > 0 && await FetchAsync(shard, configuration.Epoch, silo, names);
                }

                // A version that no other replica has was lost with an in-memory shard, or is the base of a weaker write.
                foreach (var write in writes.Where(w => !isBehind || !Lacks(shard, w.Key.Register, w.Value)))
                    _reported.TryRemove(write);
            }

            return isBehind;
        }
        catch (Exception failure)
        {
            logger.MissedNotFetched(failure, shard);
            return true;
        }
    }

    /// <summary>False if the silo serves this epoch and has nothing newer, or is gone.</summary>
    private async Task<bool> FetchAsync(int shard, long epoch, string silo, string[] names)
    {
        var reads = Array.ConvertAll(names, name => new ReplicaShardRequest(shard, new ReadRequest(epoch, name)));
        if (hosts.TryHandle(silo, ReplicaMessages.Encode(reads)) is not { } answers)
            return false;
        var (stores, isOpen) = (new List<ReplicaShardRequest>(), false);
        foreach (var (name, answer) in names.Zip(ReplicaMessages.DecodeResponses(await answers)))
        {
            if (answer is not { Answer: ReplicaAnswer.Done })
                isOpen = true;
            else if (Lacks(shard, name, answer.State.Current.Version))
                stores.Add(new ReplicaShardRequest(shard, new StoreRequest(epoch, name, answer.State.Current)));
        }

        if (stores.Count == 0)
            return isOpen;
        _quiet = 0;
        await storage.Replicas.HandleAsync(stores, (_, failure) => logger.Throttled().ReplicaFailed(failure, shard));
        return true;
    }
}
