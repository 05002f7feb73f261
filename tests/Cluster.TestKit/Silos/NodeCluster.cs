using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Messaging;

namespace Cluster.TestKit.Silos;

/// <summary>Silo processes, configured as by an AppHost, with clients in the test process.</summary>
internal sealed class NodeCluster : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, NodeProcess> _nodes = [];
    private readonly Dictionary<string, int[]> _ports = [];
    private readonly List<IHost> _clients = [];
    private readonly Dictionary<string, string?> _settings;
    private readonly SiloChecks _checks = new();
    private ShippedConfiguration? _shipped;
    private string? _program;

    private NodeCluster(Dictionary<string, string?> settings)
    {
        _settings = settings;
        _settings["Orleans:ClusterId"] = $"test-{Guid.NewGuid():N}";
        _settings["Orleans:ServiceId"] = "test-service";
    }

    /// <summary>The network namespaces that the silos run in, or null for the host's network.</summary>
    public SiloNetwork? Network { get; private set; }

    /// <summary>The settings shared by silos and client processes.</summary>
    public IReadOnlyDictionary<string, string?> Settings => _settings;

    public bool IsEmbedded => _settings["Orleans:Clustering:ProviderType"] == "Sqlite";

    public IReadOnlyList<NodeProcess> Nodes => [.. _nodes.Values];

    /// <summary>The Redis servers of <see cref="OnMachinesAsync"/>.</summary>
    public SentinelGroup Sentinels => _shipped!.Sentinels!;

    public NodeProcess Node(string name) => _nodes[name];

    /// <summary>Finds a silo by its silo-to-silo port.</summary>
    public NodeProcess NodeAt(int siloPort) => _nodes[_ports.Single(ports => ports.Value[0] == siloPort).Key];

    /// <summary>Adds a setting for the silos and clients started from now on.</summary>
    public NodeCluster With(string key, string value)
    {
        _settings[key] = value;
        return this;
    }

    /// <summary>Sets the program that new silos run instead of Cluster.Node.</summary>
    public NodeCluster Running(string program)
    {
        _program = program;
        return this;
    }

    /// <summary>Returns the servers of <see cref="ShippedAsync"/>, or skips the test if one is not installed.</summary>
    public (RedisServer Redis, PostgresServer Postgres) RequireServers() => _shipped!.RequireServers();

    /// <summary>A cluster over SQLite, without TLS.</summary>
    public static NodeCluster Embedded()
    {
        var cluster = new NodeCluster(SqliteProviders());
        cluster._settings["ConnectionStrings:redis"] =
            cluster._settings["ConnectionStrings:grains"] = $"Data Source={cluster._folder.File("cluster.db")}";
        return cluster;
    }

    /// <summary>A cluster in the <see cref="ShippedConfiguration"/>, which is the default for fault tests.</summary>
    public static async Task<NodeCluster> ShippedAsync(SiloNetwork? network = null, string[]? machines = null)
    {
        var shipped = await ShippedConfiguration.StartAsync(network, machines);
        var cluster = Embedded();
        (cluster._shipped, cluster.Network) = (shipped, network);
        foreach (var (key, value) in shipped.Settings)
            cluster.With(key, value);

        return cluster;
    }

    /// <summary>Like <see cref="ShippedAsync"/>, with a network namespace per silo and server. Skips the test if unsupported.</summary>
    public static Task<NodeCluster> OnHostsAsync(IEnumerable<string> silos) =>
        InNetworkAsync([.. silos, ShippedConfiguration.RedisHost, ShippedConfiguration.PostgresHost], machines: null);

    /// <summary>The layout of the deployment guide: each silo shares its network namespace with servers.</summary>
    public static Task<NodeCluster> OnMachinesAsync(string[] silos) => InNetworkAsync(silos, machines: silos);

    /// <summary>Makes a machine of <see cref="OnMachinesAsync"/> silent, and then kills its processes.</summary>
    public async Task LoseMachineAsync(string silo)
    {
        await Network!.SetLinkAsync(silo, isUp: false);
        Node(silo).Kill();
        Sentinels.Kill(silo);
        if (_shipped!.Postgres!.ConnectionString.StartsWith($"Host={Network.AddressOf(silo)};", StringComparison.Ordinal))
            await _shipped.Postgres.KillAsync();
    }

    private static async Task<NodeCluster> InNetworkAsync(string[] hosts, string[]? machines)
    {
        var (network, reason) = await SiloNetwork.TryCreateAsync(hosts);
        Assert.SkipWhen(network is null, reason);
        try
        {
            return await ShippedAsync(network, machines);
        }
        catch
        {
            network.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Starts the named silo on its previous ports and waits until it is ready. Startup takes seconds of CPU time, so the test's load can
    /// starve a joining silo until it is evicted and exits. This method then restarts it, as the AppHost would.
    /// </summary>
    public async Task<NodeProcess> StartAsync(string name)
    {
        var (node, starts) = (Launch(name), 1);
        (string Status, string Reasons)? health = null;
        await Eventually.TrueAsync(
            async () =>
            {
                if (node.HasExited)
                {
                    Assert.True(starts < 3 && node.Log.Contains(SiloExit.Evicted, StringComparison.Ordinal),
                        $"{name} ended while it started:\n{node.Log}");
                    node.Exit.Allow(SiloExit.Evicted);
                    (node, starts) = (Launch(name), starts + 1);
                }

                health = await node.ReadHealthAsync();
                return health is { Status: "Healthy" or "Degraded" };
            },
            () => $"{name} is ready; its health is {health?.ToString() ?? "unknown"}, and it said:\n{node.Log}");
        return node;
    }

    /// <summary>Starts the named silo on its previous ports, without waiting for it.</summary>
    public NodeProcess Launch(string name)
    {
        if (_nodes.Remove(name, out var former))
            former.Dispose();

        var ports = _ports.TryGetValue(name, out var known) ? known : _ports[name] = FreePorts.Take(3);
        var address = Network?.AddressOf(name) ?? "127.0.0.1";
        var settings = new Dictionary<string, string?>(_settings)
        {
            ["Orleans:Endpoints:AdvertisedIPAddress"] = address,
            ["Orleans:Endpoints:SiloPort"] = $"{ports[0]}",
            ["Orleans:Endpoints:GatewayPort"] = $"{ports[1]}",
        };
        if (_shipped is not null)
            settings[ShippedConfiguration.CertificateKey] = _shipped.SiloCertificate;

        var url = $"http://{address}:{ports[2]}";
        var node = NodeProcess.Start(name, settings, url, _folder.File($"{name}.log"), _checks, Network?.NamespaceOf(name), _program);
        _checks.WatchHealth(name, new Uri(url), ports[1], new Dictionary<string, string?>(_settings), node.Exit.Ended);
        return _nodes[name] = node;
    }

    /// <summary>Connects a client.</summary>
    /// <param name="only">The only silo to use as a gateway, or null for any.</param>
    /// <param name="configure">Further configures the client's host.</param>
    public async Task<ClusterClient> ConnectAsync(string? only = null, Action<HostApplicationBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(_settings);
        builder.Logging.SetMinimumLevel(LogLevel.None);
        builder.Services.AddCluster(builder.Configuration);
        if (only is not null)
        {
            var gateway = new IPEndPoint(IPAddress.Parse(Network?.AddressOf(only) ?? "127.0.0.1"), _ports[only][1]);
            builder.Services.AddSingleton<IGatewayListProvider>(new OneGateway(gateway));
        }

        configure?.Invoke(builder);
        var host = builder.Build();
        await host.StartAsync();
        _clients.Add(host);
        return host.Services.GetRequiredService<ClusterClient>();
    }

    /// <summary>Stops all clients.</summary>
    public async ValueTask DisconnectAsync()
    {
        foreach (var client in _clients)
        {
            await client.StopAsync();
            client.Dispose();
        }

        _clients.Clear();
    }

    /// <inheritdoc cref="SiloChecks.Verify"/>
    public void Verify() => _checks.Verify();

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        foreach (var node in _nodes.Values)
            node.Dispose();

        using (_folder)
        using (Network)
        await using (_shipped)
            await _checks.DrainAsync();

        Verify();
    }

    private static Dictionary<string, string?> SqliteProviders() => new()
    {
        ["Orleans:Clustering:ProviderType"] = "Sqlite",
        ["Orleans:Clustering:ServiceKey"] = "redis",
        ["Orleans:Reminders:ProviderType"] = "Sqlite",
        ["Orleans:Reminders:ServiceKey"] = "redis",
        ["Orleans:GrainStorage:Default:ProviderType"] = "Sqlite",
        ["Orleans:GrainStorage:Default:ServiceKey"] = "grains",
    };
}
