using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Cluster.Shared;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Cluster.Testing;

/// <summary>
/// A real, initially empty cluster that runs in the current process, for tests. Each instance has its own temporary folder and loopback
/// ports, so several can run at once. Disposing it stops its silos and clients and deletes its data.
/// </summary>
public sealed class LocalCluster : IAsyncDisposable
{
    private static readonly TimeSpan SettleWithin = TimeSpan.FromMinutes(2);

    private readonly LocalClusterOptions _options;
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-local-").FullName;

    // The value is null for a killed silo.
    private readonly ConcurrentDictionary<string, TestHost?> _silos = new();
    private readonly ConcurrentQueue<TestHost> _clients = new();
    private readonly ConcurrentQueue<ClusterException> _failures = new();
    private int _isDisposed;

    private LocalCluster(LocalClusterOptions options)
    {
        _options = options;
        var database = new SqliteConnectionStringBuilder { DataSource = Path.Combine(_folder, ".cluster", "cluster.db") };
        ClientSettings = new Dictionary<string, string?>
        {
            ["Orleans:ClusterId"] = $"local-{Guid.NewGuid():N}",
            ["Orleans:ServiceId"] = "local",
            ["Orleans:Clustering:ProviderType"] = "Sqlite",
            ["Orleans:Clustering:ServiceKey"] = "local-cluster",
            ["ConnectionStrings:local-cluster"] = database.ConnectionString,
        };
    }

    /// <summary>Gets a client that is connected to the cluster.</summary>
    public ClusterClient Client { get; private set; } = null!;

    /// <summary>Gets the configuration to pass to <c>services.AddCluster(configuration)</c> to connect your own host.</summary>
    public IReadOnlyDictionary<string, string?> ClientSettings { get; }

    /// <summary>Gets the names of the running silos, sorted.</summary>
    public IReadOnlyList<string> Silos =>
        [.. _silos.Where(silo => silo.Value is not null).Select(silo => silo.Key).Order(StringComparer.Ordinal)];

    /// <summary>Starts a cluster. The task completes when registers are fully replicated, so a test can kill a silo immediately.</summary>
    /// <param name="configure">Sets the number of silos and configures them.</param>
    /// <param name="cancellationToken">Cancels the startup.</param>
    public static async Task<LocalCluster> StartAsync(
        Action<LocalClusterOptions>? configure = null, CancellationToken cancellationToken = default)
    {
        var options = new LocalClusterOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Silos, 1);

        var cluster = new LocalCluster(options);
        try
        {
            var names = Enumerable.Range(1, options.Silos).Select(number => $"silo-{number}");
            await Task.WhenAll(names.Select(name => cluster.AddSiloAsync(name, cancellationToken))).ConfigureAwait(false);
            cluster.Client = await cluster.ConnectAsync(cancellationToken).ConfigureAwait(false);
            await cluster.SettleAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Connects an additional client, which holds and waits for locks as a separate process would. The client is stopped when the cluster
    /// is disposed.
    /// </summary>
    public async Task<ClusterClient> ConnectAsync(CancellationToken cancellationToken = default)
    {
        var client = await StartHostAsync("A client", ClientSettings, ConfigureClient, cancellationToken).ConfigureAwait(false);
        _clients.Enqueue(client);
        return client.Services.GetRequiredService<ClusterClient>();
    }

    /// <summary>
    /// Kills a silo. The silo hands nothing over and keeps only what it has stored. Unlike in a real crash, the other silos notice
    /// immediately, and code that ignores cancellation keeps running in this process.
    /// </summary>
    /// <exception cref="ArgumentException">No silo with this name is running.</exception>
    public Task KillSiloAsync(string name) => _silos.GetValueOrDefault(name) is { } silo && _silos.TryUpdate(name, null, silo)
        ? silo.KillAsync()
        : throw new ArgumentException($"No silo named '{name}' is running. Running silos: {string.Join(", ", Silos)}.", nameof(name));

    /// <summary>
    /// Restarts a killed silo with its data, or adds a silo if the name is new. If no other silo is down, the task completes when registers
    /// are fully replicated.
    /// </summary>
    /// <exception cref="ArgumentException">A silo with this name is already running.</exception>
    public async Task StartSiloAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (_silos.GetValueOrDefault(name) is not null)
            throw new ArgumentException($"The silo '{name}' is already running. Kill it first, or use another name.", nameof(name));
        await AddSiloAsync(name, cancellationToken).ConfigureAwait(false);
        await SettleAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops all clients and silos and deletes the data.</summary>
    /// <exception cref="ClusterException">A silo had a fatal error that would have terminated its process.</exception>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        try
        {
            await Task.WhenAll(_clients.Concat(_silos.Values).OfType<TestHost>().Select(host => host.KillAsync())).ConfigureAwait(false);
        }
        finally
        {
            SqliteConnection.ClearAllPools();
            Disk.DeleteFolder(_folder);
        }

        if (_failures.TryPeek(out var failure))
            throw failure;
    }

    private async Task AddSiloAsync(string name, CancellationToken cancellationToken)
    {
        var settings = new Dictionary<string, string?>(ClientSettings)
        {
            ["Orleans:Name"] = name,
            ["Orleans:Reminders:ProviderType"] = "Sqlite",
            ["Orleans:Reminders:ServiceKey"] = "local-cluster",
            ["Orleans:GrainStorage:Default:ProviderType"] = "Sqlite",
            ["Orleans:GrainStorage:Default:ServiceKey"] = "local-cluster",
            ["Orleans:Endpoints:AdvertisedIPAddress"] = "127.0.0.1",
            ["Orleans:Endpoints:SiloPort"] = Ports.Take().ToString(CultureInfo.InvariantCulture),
            ["Orleans:Endpoints:GatewayPort"] = Ports.Take().ToString(CultureInfo.InvariantCulture),
            ["Cluster:Data:WorkFolder"] = Path.Combine(_folder, ".cluster", "work"),
            ["Cluster:Files:MainFolder"] = Path.Combine(_folder, ".cluster", "files"),

            // The lambdas of pipelines are in the test's own assemblies.
            ["Cluster:Data:JobAssemblies"] = AppContext.BaseDirectory,

            // A killed silo marks itself dead. A short timeout would only evict healthy silos on a busy machine.
            ["Cluster:Silo:ProbeTimeout"] = "00:00:05",
        };
        _silos[name] = await StartHostAsync(name, settings, ConfigureSilo, cancellationToken).ConfigureAwait(false);
    }

    private void ConfigureSilo(HostApplicationBuilder builder) => builder.UseOrleans(silo =>
    {
        silo.AddCluster();

        // Orleans forces full garbage collections when a silo starts, and each would scan the million-entry caches of all other silos.
        silo.Configure<GrainDirectoryOptions>(directory => directory.CacheSize = 10_000);
        _options.ConfigureSilo?.Invoke(silo);
    });

    private void ConfigureClient(HostApplicationBuilder builder)
    {
        builder.Services.AddCluster(builder.Configuration);
        if (_options.ConfigureClient is { } configure)
            builder.UseOrleansClient(configure);
    }

    private Task<TestHost> StartHostAsync(
        string name,
        IReadOnlyDictionary<string, string?> settings,
        Action<HostApplicationBuilder> configure,
        CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed == 1, this);

        // Leave the test framework's synchronization context, which the host's loops would otherwise capture.
        return Task.Run(
            async () =>
            {
                var host = new TestHost(settings, configure, (context, failure) => _failures.Enqueue(
                    new ClusterException($"{name} stopped after a fatal error: {context} {failure?.Message}", failure)));
                await host.StartAsync(cancellationToken).ConfigureAwait(false);
                return host;
            },
            cancellationToken);
    }

    private async Task SettleAsync(CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        var silos = _silos.ToArray();
        if (Array.Exists(silos, silo => silo.Value is null))
            return;
        foreach (var (name, silo) in silos)
        {
            var health = silo!.Services.GetRequiredService<HealthCheckService>();
            while (await health.CheckHealthAsync(check => check.Name == "registers", cancellationToken).ConfigureAwait(false)
                is { Status: not HealthStatus.Healthy } report)
            {
                if (Stopwatch.GetElapsedTime(began) > SettleWithin)
                    throw new ClusterException($"{name} was not ready within {SettleWithin}: {report.Entries["registers"].Description}");
                await Task.Delay(TimeSpan.FromMilliseconds(25), cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
