using Cluster.Backup;
using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Cluster.Tests.Backup;

/// <summary>Runs in-process silos and restarts them after a restore, as a supervisor would.</summary>
internal sealed class RestartingCluster(Dictionary<string, string?>? settings = null, Action<ISiloBuilder>? configure = null)
    : IAsyncDisposable
{
    /// <summary>Smaller than the backups of the tests, and than one of their grain states.</summary>
    public const int MessageLimit = 256 << 10;

    private readonly Dictionary<string, IHost> _silos = [];

    public EmbeddedCluster Embedded { get; } = new();

    public ClusterClient Client { get; private set; } = null!;

    public IReadOnlyDictionary<string, IHost> Silos => _silos;

    /// <summary>The folder with the database and the silos' logs.</summary>
    public string Folder => Path.GetDirectoryName(Embedded.Database)!;

    private Dictionary<string, string?> Settings => new(settings ?? [])
    {
        ["Cluster:Registers:Timeout"] = "00:01:00",
        ["Cluster:Registers:Folder"] = Path.Combine(Folder, "registers"),

        // After a restore, locks wait for the leases of unknown holders to expire.
        ["Cluster:Locks:Lease"] = "00:00:02",
        ["Cluster:Locks:Authority"] = "00:00:01",
    };

    public static async Task<RestartingCluster> StartAsync(
        int silos, Dictionary<string, string?>? settings = null, Action<ISiloBuilder>? configure = null)
    {
        var cluster = new RestartingCluster(settings, configure);
        await cluster.StartAsync([.. Enumerable.Range(1, silos).Select(number => $"silo-{number}")]);
        await cluster.ConnectAsync();
        await Eventually.TrueAsync(() => cluster._silos.Values.All(silo => IsSettled(silo, Math.Min(silos, 3))), "all replicas are there");
        return cluster;
    }

    public string FolderOf(string silo) => Path.Combine(Folder, "registers", silo);

    public async Task ConnectAsync() => Client = await Embedded.StartClientAsync(settings: Settings);

    public Task StartAsync(params string[] names) => Task.WhenAll(names.Select(async name =>
    {
        var host = await Embedded.StartSiloAsync(name, Configure + configure, Settings);
        lock (_silos)
            _silos.Add(name, host);
    }));

    /// <summary>Stops the named silos, or all if none is named. Returns their names.</summary>
    public async Task<string[]> StopAsync(params string[] names)
    {
        names = names.Length == 0 ? [.. _silos.Keys] : names;
        await Task.WhenAll(names.Select(name => Embedded.StopAsync(_silos[name])).ToList());
        Array.ForEach(names, name => _silos.Remove(name));
        return names;
    }

    /// <summary>Waits until each silo has asked its host to stop.</summary>
    public Task OrderedAsync() => Eventually.TrueAsync(
        () => _silos.Values.All(silo =>
            silo.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested),
        "all silos want to stop");

    /// <summary>Restarts the silos when they ask for it, and waits until the restore is done.</summary>
    public async Task CarryOutAsync(Guid restore)
    {
        await OrderedAsync();
        await StartAsync(await StopAsync());
        Assert.Equal(RestoreStage.Done, (await EndOfAsync(restore)).Stage);
    }

    /// <summary>Connects a new client, and waits until a restore is done or abandoned.</summary>
    public async Task<RestoreStatus> EndOfAsync(Guid restore)
    {
        await ConnectAsync();
        RestoreStatus? status = null;
        await Eventually.TrueAsync(
            async () => (status = await Client.Backups.GetStatusAsync(restore)).Stage is RestoreStage.Done or RestoreStage.Abandoned,
            () => $"the restore has ended: {status?.Reason}");
        return status!;
    }

    public async Task RestoreAsync(string file, bool replace) => await CarryOutAsync(await Client.Backups.RestoreAsync(file, replace));

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await Embedded.DisposeAsync();
    }

    private static void Configure(ISiloBuilder silo) =>
        silo.AddSaga<MoveSaga>().Configure<SiloMessagingOptions>(messaging => messaging.MaxMessageBodySize = MessageLimit);

    private static bool IsSettled(IHost silo, int replicas) => silo.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
        && map.Shards.All(shard => shard.IsActive && shard.Members.Count == replicas);
}
