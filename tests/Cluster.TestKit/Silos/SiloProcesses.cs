using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.TestKit.Silos;

/// <summary>Silo processes and their clients, with a temporary folder. By default the silos share one SQLite file.</summary>
internal sealed class SiloProcesses : IAsyncDisposable
{
    private readonly string _nodeAssembly;
    private readonly Dictionary<string, string> _environment;
    private readonly List<SiloProcess> _silos = [];
    private readonly List<IHost> _clients = [];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cluster-silos-");
    private string _clusterId = NewClusterId();
    private ShippedConfiguration? _shipped;
    private SiloChecks? _checks;
    private IReadOnlyList<RemoteHost> _hosts = [];
    private int _started;

    private SiloProcesses(string nodeAssembly, IReadOnlyDictionary<string, string> settings)
    {
        _nodeAssembly = nodeAssembly;
        _environment = new Dictionary<string, string>(settings)
        {
            ["Orleans__ServiceId"] = "cluster-platform",
            ["Orleans__Clustering__ProviderType"] = "Sqlite",
            ["Orleans__Clustering__ServiceKey"] = "cluster",
            ["Orleans__Reminders__ProviderType"] = "Sqlite",
            ["Orleans__Reminders__ServiceKey"] = "cluster",
            ["Orleans__GrainStorage__Default__ProviderType"] = "Sqlite",
            ["Orleans__GrainStorage__Default__ServiceKey"] = "cluster",
            ["ConnectionStrings__cluster"] = $"Data Source={Path.Combine(Folder, "cluster.db")}",
            ["Orleans__Endpoints__AdvertisedIPAddress"] = IPAddress.Loopback.ToString(),
            ["Cluster__Data__JobAssemblies"] = JobAssemblies,
            ["Cluster__Files__MainFolder"] = Path.Combine(Folder, "files"),
        };
    }

    public IReadOnlyList<SiloProcess> Silos => _silos;

    /// <summary>The silos' configuration, for starting an additional silo in another process.</summary>
    public IReadOnlyDictionary<string, string?> Settings => SiloProcess.SettingsOf(_environment);

    public string Folder => _folder.FullName;

    public string JobAssemblies => Directory.CreateDirectory(Path.Combine(Folder, "jobs")).FullName;

    /// <summary>Starts silos and returns once all of them are ready.</summary>
    /// <param name="nodeAssembly">The path of Cluster.Node.dll.</param>
    /// <param name="count">The number of silos.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="settings">Additional environment variables for the silos.</param>
    /// <param name="fill">Populates the silos' folder before they start.</param>
    /// <param name="hosts">Where the first silos run, if not on this machine's own network.</param>
    public static async Task<SiloProcesses> StartAsync(
        string nodeAssembly, int count, CancellationToken cancellationToken, IReadOnlyDictionary<string, string>? settings = null,
        Action<string>? fill = null, IReadOnlyList<RemoteHost>? hosts = null)
    {
        var silos = new SiloProcesses(nodeAssembly, settings ?? new Dictionary<string, string>()) { _hosts = hosts ?? [] };
        try
        {
            fill?.Invoke(silos.Folder);
            await silos.AddAsync(count, cancellationToken);
            return silos;
        }
        catch
        {
            await silos.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts silos for a fault test: in the <see cref="ShippedConfiguration"/>, under <see cref="SiloChecks"/>.</summary>
    public static async Task<SiloProcesses> StartShippedAsync(
        CancellationToken cancellationToken, IReadOnlyDictionary<string, string>? settings = null, int count = 3)
    {
        var shipped = await ShippedConfiguration.StartAsync();
        var silos = new SiloProcesses(NodeAssembly.Path, settings ?? new Dictionary<string, string>());
        (silos._shipped, silos._checks) = (shipped, new SiloChecks());
        foreach (var (key, value) in shipped.Settings)
        {
            silos._environment[key.Replace(":", "__", StringComparison.Ordinal)] =
                key == ShippedConfiguration.CertificateKey ? shipped.SiloCertificate : value;
        }

        silos._environment["Cluster__Registers__Folder"] = Path.Combine(silos.Folder, "registers");
        try
        {
            await silos.AddAsync(count, cancellationToken);
            return silos;
        }
        catch
        {
            await silos.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="SiloChecks.Verify"/>
    public void Verify() => _checks?.Verify();

    /// <summary>Starts more silos and returns once they are ready.</summary>
    public async Task AddAsync(int count, CancellationToken cancellationToken)
    {
        _environment["Orleans__ClusterId"] = _clusterId;
        var added = Enumerable.Range(_started, count)
            .Select(index => SiloProcess.Start(_nodeAssembly, $"silo-{index + 1}", _environment, _checks, _hosts.ElementAtOrDefault(index)))
            .ToList();
        _started += count;
        _silos.AddRange(added);
        await Task.WhenAll(added.Select(silo => silo.WaitUntilHealthyAsync(_http, cancellationToken)));
    }

    /// <summary>Replaces each silo that has exited with a new one.</summary>
    public async Task ReplaceDeadAsync(CancellationToken cancellationToken)
    {
        var dead = _silos.Where(silo => silo.HasExited).ToList();
        dead.ForEach(silo => silo.Dispose());
        _silos.RemoveAll(dead.Contains);
        await AddAsync(dead.Count, cancellationToken);
    }

    /// <summary>Restarts a silo under the same name, and returns once it is ready.</summary>
    public async Task RestartAsync(int index, CancellationToken cancellationToken)
    {
        _silos[index].Dispose();
        _silos[index] = SiloProcess.Start(_nodeAssembly, _silos[index].Name, _environment, _checks);
        await _silos[index].WaitUntilHealthyAsync(_http, cancellationToken);
    }

    /// <summary>Kills all silos and starts the same number again, with a new cluster id and the same data.</summary>
    public async Task RestartAllAsync(CancellationToken cancellationToken)
    {
        var count = _silos.Count;
        await DisconnectAsync();
        _silos.ForEach(silo => silo.Dispose());
        _silos.Clear();
        _started = 0;
        _clusterId = NewClusterId();
        await AddAsync(count, cancellationToken);
    }

    /// <summary>Connects a client the way a user's program does.</summary>
    public async Task<ClusterClient> ConnectAsync(CancellationToken cancellationToken)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection(
            Settings.Where(setting => setting.Key.StartsWith("Cluster:Tls:", StringComparison.Ordinal)));
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Orleans:ClusterId"] = _clusterId,
            ["Orleans:ServiceId"] = _environment["Orleans__ServiceId"],
            ["Orleans:Clustering:ProviderType"] = _environment["Orleans__Clustering__ProviderType"],
            ["Orleans:Clustering:ServiceKey"] = _environment["Orleans__Clustering__ServiceKey"],
            ["ConnectionStrings:cluster"] = _environment["ConnectionStrings__cluster"],
        });
        foreach (var (key, value) in _shipped?.Settings ?? [])
            builder.Configuration[key] = value;

        builder.Services.AddCluster(builder.Configuration);
        var host = builder.Build();
        _clients.Add(host);
        await host.StartAsync(cancellationToken);
        return host.Services.GetRequiredService<ClusterClient>();
    }

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        _silos.ForEach(silo => silo.Dispose());
        _http.Dispose();
        await using (_shipped)
            await (_checks?.DrainAsync() ?? Task.CompletedTask);

        _folder.Delete(recursive: true);
        Verify();
    }

    private static string NewClusterId() => $"cluster-{Guid.NewGuid().ToString("N")[..8]}";

    /// <summary>Stops all clients.</summary>
    public async Task DisconnectAsync()
    {
        foreach (var client in _clients)
        {
            // A client cannot disconnect gracefully once all its silos are gone.
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            try
            {
                await client.StopAsync(timeout.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or Orleans.Runtime.OrleansException or TimeoutException)
            {
                await Console.Error.WriteLineAsync($"A client did not stop in order: {e.Message}");
            }

            client.Dispose();
        }

        _clients.Clear();
    }
}
