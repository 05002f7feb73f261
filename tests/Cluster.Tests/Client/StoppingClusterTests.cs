using Cluster.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Metadata;

namespace Cluster.Tests.Client;

public sealed class StoppingClusterTests
{
    [LongFact]
    public async Task GetGrain_WhileTheManifestListsNoSilo_DoesNotFailAsAWrongArgument()
    {
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync("silo-1");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(cluster.ClientSettings);
        builder.Services.AddCluster(builder.Configuration);
        var orleans = builder.Services.Last(service => service.ServiceType == typeof(IClusterManifestProvider)).ImplementationFactory!;
        builder.Services.AddSingleton<IClusterManifestProvider>(services => new Manifests((IClusterManifestProvider)orleans(services)));
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        var before = grains.GetGrain<IFlaky>("own").GetGrainId();

        ((Manifests)host.Services.GetRequiredService<IClusterManifestProvider>()).RemoveSilos();

        Assert.Equal(before, grains.GetGrain<IFlaky>("own").GetGrainId());
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>A real client gets such a manifest only if it asks in the moment before the last gateway closes.</summary>
    private sealed class Manifests(IClusterManifestProvider real) : IClusterManifestProvider
    {
        private ClusterManifest? _empty;

        public ClusterManifest Current => _empty ?? real.Current;

        public IAsyncEnumerable<ClusterManifest> Updates => real.Updates;

        public GrainManifest LocalGrainManifest => real.LocalGrainManifest;

        public void RemoveSilos() =>
            _empty = new(new(long.MaxValue, 0), Current.Silos.RemoveRange(Current.Silos.Keys.Where(silo => !silo.IsClient)));
    }
}
