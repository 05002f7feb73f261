using Cluster.Messaging.Hosting;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Watching;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>The services that handle the calls to a silo's replica host.</summary>
internal sealed class ReplicaServices(
    ILocalSiloDetails silo,
    ISiloMetadataCache metadata,
    ReplicaStorage storage,
    ReplicaJoiner joiner,
    RegisterDispatcher dispatcher,
    ConvergentReplicas convergent,
    RegisterConfigurations configurations,
    RegisterMaster master,
    RegisterCensus census,
    RegisterSpace space,
    RegisterMeasures measures,
    DrillCuts cuts,
    Links siloLinks,
    ILogger<ReplicaHost> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    public const string ZoneKey = "zone";

    public ReplicaStorage Storage => storage;

    public RegisterDispatcher Dispatcher => dispatcher;

    public ConvergentReplicas Convergent => convergent;

    public RegisterConfigurations Configurations => configurations;

    public RegisterMaster Master => master;

    public RegisterCensus Census => census;

    public RegisterMeasures Measures => measures;

    public DrillCuts Cuts => cuts;

    public LinkOffer? Offer => siloLinks.Offer;

    /// <summary>
    /// Registers the link handlers for the messages of <see cref="ReplicaHost"/> and <see cref="RegisterGateway"/>. Only the gateway knows
    /// whether a caller may change the platform's own registers.
    /// </summary>
    public void Participate(ISiloLifecycle lifecycle)
    {
        siloLinks.Handle<byte[], byte[]>(LinkKind.ReplicaRequests, (link, requests) => link.IsFromProgram ? null : HandleAsync(requests));
        siloLinks.Handle<RegisterOp[], RegisterBatchReply>(
            LinkKind.RegisterOperations,
            (_, ops) => Offer is null || Array.Exists(ops, RegisterGateway.IsRefused) ? null : dispatcher.ExecuteAsync(ops, isHome: false));
        siloLinks.Handle<RegisterOpKey[], RegisterBatchReply>(
            LinkKind.RegisterOutcomes, (_, ops) => dispatcher.CollectAsync(ops, isHome: false));
    }

    public async Task<byte[]> HandleAsync(byte[] message)
    {
        var requests = ReplicaMessages.DecodeRequests(message);
        return ReplicaMessages.Encode(
            requests, await storage.Replicas.HandleAsync(requests, (shard, failure) => logger.Throttled().ReplicaFailed(failure, shard)));
    }

    /// <summary>
    /// Starts catching up with configurations from the map that this silo has adopted. Other configurations must wait for their map: a
    /// joining replica rejects earlier epochs, and a foreign map must not cause that.
    /// </summary>
    public void Join(ShardConfiguration[] targets)
    {
        foreach (var target in targets)
        {
            if (CanSeal(target.Shard, target.Configuration.Epoch))
                joiner.Join(target);
        }
    }

    /// <summary>Returns a page of a shard for a replica that is joining a later configuration of the same map.</summary>
    public async Task<FetchResponse> FetchAsync(int shard, FetchRequest request)
    {
        if (CanSeal(shard, request.Epoch))
            return await storage.Replicas.FetchAsync(shard, request);
        return new FetchResponse(FetchAnswer.Incomplete);
    }

    public async Task<ReplicaHostStatus> DescribeAsync()
    {
        // Check vacancy after reading the epochs. A replica reported to reject earlier epochs can then accept no more writes under them.
        var standings = await Task.WhenAll(Enumerable.Range(0, RegisterShards.Count).Select(storage.Replicas.GetEpochsAsync));
        return new ReplicaHostStatus(
            silo.Name,
            storage.Replicas.Incarnation,
            storage.Replicas.IncarnationOf(RegisterShards.Durable),
            metadata.GetSiloMetadata(silo.SiloAddress).Metadata.GetValueOrDefault(ZoneKey) is { Length: > 0 } zone ? zone : null,
            master.IsLeaving,
            [.. standings.Select(standing => standing.Epoch)],
            [.. standings.Select(standing => Math.Max(standing.Complete, standing.Doubted))],
            [.. standings.Select(standing => standing.Outdated)],
            [.. standings.Select(VotingEpoch)],
            convergent.IsVacant,
            storage.Map.Latest?.Identity,
            storage.Map.Latest?.Revision ?? 0,
            configurations.Latest is null ? storage.Neighbours() : null,
            IsFull ? null : space.FindShardsToSweep(),
            storage.Replicas.IsFull);
    }

    private long VotingEpoch(ReplicaEpochs standing, int shard) =>
        standing.Complete == standing.Epoch && storage.Replicas.HasRoom(shard) ? standing.Epoch : 0;

    /// <summary>A full silo requests no sweeps. A sweep needs every member, and would block its shard until abandoned.</summary>
    private bool IsFull => storage.Replicas.IsFull || configurations.Latest?.Revision > storage.Map.Latest?.Revision;

    /// <summary>Whether a replica can record that it rejects earlier epochs: the map is saved, and the log has room.</summary>
    private bool CanSeal(int shard, long epoch)
    {
        if (configurations.Latest?.Shards[shard].Epoch >= epoch)
            return RegisterShards.IsInMemory(shard) || (storage.Map.Latest?.Shards[shard].Epoch >= epoch && !storage.Replicas.IsFull);
        configurations.Refresh();
        return false;
    }
}
