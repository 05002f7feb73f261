using System.Diagnostics;
using Cluster.Sagas;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Ensures that every unfinished saga has a driver, by asking each shard to check its sagas.</summary>
internal sealed class SagaWatch(
    IGrainFactory grains, SagaCatalog catalog, IClusterMembershipService membership, TimeProvider time, ILogger<SagaGrain> logger)
        : DriverWatch<int>(membership, time)
{
    protected override bool IsUsed => catalog.Kinds.Count > 0;

    /// <summary>The injected catalog has built every saga, so an invalid definition fails at startup instead of at first use.</summary>
    public override Task StartAsync(CancellationToken cancellationToken) =>
        catalog.Kinds.Count >= 0 ? base.StartAsync(cancellationToken) : Task.CompletedTask;

    protected override Task<IReadOnlyList<int>> ListAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<int>>([.. Enumerable.Range(0, SagaShards.Count)]);

    protected override Task CallAsync(int name, CancellationToken cancellationToken) =>
        grains.GetGrain<ISagaShardGrain>(name).CheckAsync(cancellationToken);

    protected override void ListFailed(Exception exception) => throw new UnreachableException("The shards are always the same.", exception);

    protected override void CallFailed(Exception exception, int name) => logger.WatchFailed(exception, name);
}
