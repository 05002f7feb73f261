using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Three linked in-process silos and two clients. Each silo has its own log and replicates all registers.</summary>
public sealed class RegisterCluster : IAsyncLifetime
{
    private static readonly string[] Names = ["silo-1", "silo-2", "silo-3"];

    /// <summary>A timeout that is generous even on a busy machine.</summary>
    private static readonly Dictionary<string, string?> MaxWait =
        new() { ["Cluster:Registers:Timeout"] = "00:01:00", ["Cluster:Registers:AllowDrills"] = "true" };

    public EmbeddedCluster Cluster { get; } = new();

    public ClusterClient Client { get; private set; } = null!;

    public ClusterClient Other { get; private set; } = null!;

    public IReadOnlyList<IHost> Silos { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        Silos = await Task.WhenAll(Names.Select(name => Cluster.StartSiloAsync(name, settings: MaxWait)));
        Client = await Cluster.StartClientAsync(settings: MaxWait);
        Other = await Cluster.StartClientAsync(settings: MaxWait);
        await Eventually.TrueAsync(() => Silos.All(IsSettled), "all three silos hold all registers");
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private static bool IsSettled(IHost silo) =>
        silo.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
            && map.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 });
}
