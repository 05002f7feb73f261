using Cluster.Data;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;
using Orleans.TestingHost;

namespace Cluster.Tests.Data;

/// <summary>Three silos in this process, with grain storage in memory, and a client.</summary>
public sealed class DataCluster : IAsyncLifetime
{
    private InProcessTestCluster _cluster = null!;

    public ClusterData Data { get; private set; } = null!;

    internal InProcessTestCluster Silos => _cluster;

    public string JobAssemblies { get; } = Directory.CreateTempSubdirectory("cluster-jobs-").FullName;

    /// <summary>The folder of the store <c>main</c>.</summary>
    public string StoreFolder { get; } = Directory.CreateTempSubdirectory("cluster-store-").FullName;

    public async ValueTask InitializeAsync()
    {
        _cluster = await StartAsync(3);
        Data = new ClusterClient(_cluster.Client).Data;
    }

    /// <summary>Starts a cluster whose silos use the same job assembly folder.</summary>
    internal async Task<InProcessTestCluster> StartAsync(short silos)
    {
        var builder = new InProcessTestClusterBuilder(silos);
        builder.ConfigureSilo((_, silo) =>
        {
            silo.WithSmallCaches().AddMemoryGrainStorage("Default");
            silo.AddClusterStore("main", store => store.Url = StoreFolder);
            silo.AddClusterData(options =>
            {
                options.Workers = 2;

                // Spread even small test inputs across silos.
                options.BytesPerSilo = 1;
                options.JobAssemblies = JobAssemblies;
            });
        });
        var cluster = builder.Build();
        await cluster.DeployAsync();
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(JobAssemblies, recursive: true);
        Directory.Delete(StoreFolder, recursive: true);
    }
}
