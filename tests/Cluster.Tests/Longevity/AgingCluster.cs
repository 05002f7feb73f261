using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Backup;
using Cluster.Silo.Registers.Hosting;
using Cluster.Sql;
using Cluster.Tests.Backup;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Cluster.Tests.Longevity;

/// <summary>Silos on a <see cref="MovingClock"/>, with the means to run their periodic work now and to measure what they store.</summary>
internal sealed class AgingCluster : IAsyncDisposable
{
    /// <summary>Orleans takes a silo's generation from the system's clock, and would think that a new silo is long dead.</summary>
    private static readonly string[] OrleansClocks =
        [TimeProviderNames.Membership, TimeProviderNames.SystemTimers, TimeProviderNames.ActivationManagement];

    private readonly TemporaryFolder _store = new();

    public MovingClock Clock { get; } = new();

    public RestartingCluster Cluster { get; private set; } = null!;

    public ClusterClient Client => Cluster.Client;

    public string StoreFolder => _store.Path;

    /// <summary>The memory of the first silo's registers.</summary>
    public long RegisterBytes => Get<ReplicaStorage>().Replicas.Bytes;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<AgingCluster> StartAsync(int silos, Dictionary<string, string?>? settings = null)
    {
        var aging = new AgingCluster();
        aging.Cluster = await RestartingCluster.StartAsync(
            silos,
            new(settings ?? []) { ["Cluster:Stores:main:Url"] = aging.StoreFolder, ["Cluster:Sql:Worker"] = QueryFiles.Worker },
            silo =>
            {
                silo.AddSaga<LoanSaga>().Services.AddSingleton<TimeProvider>(aging.Clock);
                foreach (var name in OrleansClocks)
                    silo.Services.AddKeyedSingleton(name, TimeProvider.System);
            });
        return aging;
    }

    public T Get<T>()
        where T : notnull => Cluster.Silos["silo-1"].Services.GetRequiredService<T>();

    public Task<SqlStatementResult> ExecuteAsync(string statement) => Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

    /// <summary>Wakes the sagas that are due, and archives those that have ended.</summary>
    public Task CheckSagasAsync() => Task.WhenAll(
        Enumerable.Range(0, SagaShards.Count).Select(shard => Client.Grains.GetGrain<ISagaShardGrain>(shard).CheckAsync(Token)));

    public Task DeactivateGrainsAsync() => Client.Grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.FromTicks(1));

    /// <summary>The names of the platform's existing registers with a prefix.</summary>
    public async Task<string[]> ListReservedAsync(string prefix)
    {
        var inspector = Client.Grains.GetGrain<IRegisterInspector>(0);
        var shards = Enumerable.Range(0, RegisterShards.Durable).Select(shard => inspector.ListReservedAsync(shard, prefix, ""));
        return [.. (await Task.WhenAll(shards)).SelectMany(names => names)];
    }

    /// <summary>The owner of each row of grain storage.</summary>
    public async Task<List<string>> ListRowsAsync()
    {
        await using var rows = await Get<RestoreOrders>().Storage.OpenSnapshotAsync(Token);
        return await rows.ReadAsync(withPayloads: false).Select(row => row.Owner ?? row.State).ToListAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        using (_store)
            await Cluster.DisposeAsync();
    }
}
