using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Receives messages from other silos. Handlers run on the thread pool, because they are thread-safe and wait for disks.</summary>
[Reentrant]
internal sealed class ReplicaHost(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, ReplicaServices services)
    : GrainService(id, silo, loggers), IReplicaHost
{
    public Task<byte[]> HandleAsync(byte[] requests) => Task.Run(() => services.HandleAsync(requests));

    public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops) => Task.Run(() => services.Dispatcher.ExecuteAsync(ops, isHome: true));

    public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops) =>
        Task.Run(() => services.Dispatcher.CollectAsync(ops, isHome: true));

    public Task<bool?> TraceAsync(int shard, string register, ProposedChange change) =>
        Task.FromResult(services.Storage.Replicas.Trace(shard, register, change));

    public Task ConvergeAsync(string from, ConvergentItem[] items) =>
        Task.Run(() => services.Convergent.Receive(from, Array.FindAll(items, item => services.Storage.Replicas.HasRoom(item.Shard))));

    public Task<byte[]> ReadStateAsync(int shard, string key) =>
        Task.Run(() => ConvergentCodec.EncodeState(services.Convergent.Peek(shard, key)));

    public Task MergeStateAsync(int shard, string key, byte[] state) =>
        Task.Run(() => services.Convergent.MergeAsync(shard, key, ConvergentCodec.DecodeState(state)));

    public Task<FetchResponse> FetchAsync(int shard, FetchRequest request) => Task.Run(() => services.FetchAsync(shard, request));

    public Task JoinAsync(ShardConfiguration[] configurations)
    {
        services.Join(configurations);
        return Task.CompletedTask;
    }

    public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult(services.Offer);

    public Task<ReplicaHostStatus> DescribeAsync() => Task.Run(services.DescribeAsync);

    public Task AnnounceAsync(string record) => Task.Run(() => services.Configurations.Take(RegisterMap.Parse(record)));

    public Task<string?> ReadKeptMapAsync() => Task.FromResult(services.Storage.Map.Latest?.ToString());

    public Task HoldAsync(string reason, bool isLasting)
    {
        services.Configurations.Hold(new RegisterProblem(reason, isLasting));
        return Task.CompletedTask;
    }

    public Task WakeAsync()
    {
        services.Master.Wake();
        return Task.CompletedTask;
    }

    public Task<string[]> NamesAsync(string prefix, int limit) => Task.Run(() => services.Census.Names(prefix, limit));

    public Task<string[]> ReservedNamesAsync(int shard, string prefix, string after) =>
        Task.Run(() => services.Census.ReservedNamesIn(shard, prefix, after));

    public Task<ReplicaViews> LookAsync(string[] keys) => Task.Run(() => services.Census.InspectAsync(keys));

    public Task<RegisterStatistics> CountAsync() => Task.FromResult(services.Measures.Read(services.Convergent.HintCount));

    public Task<RegisterBatchReply> EnterAsync(RegisterOp[] ops) => Task.Run(() => services.Dispatcher.ExecuteAsync(ops, isHome: false));

    public Task<bool> CutAsync(string[] silos, TimeSpan cutFor) => Task.FromResult(services.Cuts.TryCut(silos, cutFor));
}
