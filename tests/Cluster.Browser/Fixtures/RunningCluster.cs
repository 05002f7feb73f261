using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using Cluster.LocalHosting.Control;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Browser;

/// <summary>
/// A cluster that several tests share. The AppHost starts it as it would for a new user, but with a temporary data folder.
/// </summary>
public sealed class RunningCluster : IAsyncLifetime
{
    /// <summary>The cluster's secret, which is also the token of its dashboards.</summary>
    public const string Secret = "the-secret-of-the-tests-own-cluster";

    /// <summary>A start takes half a minute alone, and over two minutes while other tests start their clusters on two cores.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(8);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cluster-browser-");
    private ProgramRun? _appHost;

    /// <summary>An HTTP client for the dashboard.</summary>
    public HttpClient Http { get; private set; } = null!;

    /// <summary>Calls the AppHost directly, bypassing the dashboard.</summary>
    public ControlClient Control { get; private set; } = null!;

    public string Url => Http.BaseAddress!.ToString().TrimEnd('/');

    /// <summary>A folder for the tests' files.</summary>
    public string Folder => _folder.FullName;

    /// <summary>The dashboard's port for PostgreSQL clients.</summary>
    public int SqlPort { get; } = FreePorts.Take(1)[0];

    /// <summary>A port for a PostgreSQL server that a test starts. The silos' connection string <c>source</c> names it.</summary>
    public int SourcePort { get; } = FreePorts.Take(1)[0];

    /// <summary>The AppHost's arguments, besides those for storage, output and that port.</summary>
    internal string[] Arguments { get; init; } = ["--no-tour", "--drills"];

    /// <summary>How many silos those arguments start.</summary>
    internal int Silos { get; init; } = 3;

    /// <summary>The AppHost's environment. Silos on one machine distribute queries only if a size threshold is set.</summary>
    internal Dictionary<string, string> Variables { get; } = new(FreePorts.ForAppHost())
    {
        ["Cluster__Sql__SplitBytes"] = (64 << 20).ToString(CultureInfo.InvariantCulture),
        ["Cluster__Secret"] = Secret,
        ["Cluster__Backup__Path"] = "store://main/backups",
    };

    public async ValueTask InitializeAsync()
    {
        // PostgreSQL's drivers and the Python sample read these, in this process and in its children.
        Environment.SetEnvironmentVariable("PGPASSWORD", Secret);
        Environment.SetEnvironmentVariable("CLUSTER_TOKEN", Secret);
        Variables["ConnectionStrings__source"] = $"Host=127.0.0.1;Port={SourcePort};Username=postgres;Database=postgres";
        var data = Path.Combine(_folder.FullName, "data");
        _appHost = ProgramRun.Start(
            Repository.AppHost, Folder, ["--embedded", "--plain", "--data", data, "--sql-port", $"{SqlPort}", .. Arguments], Variables);
        var info = await Polling.UntilAsync(
            () =>
            {
                _appHost.ThrowIfEnded();
                return Task.FromResult(ControlClient.FindIn(data));
            },
            found => found is not null,
            "the AppHost's control file");
        Control = new ControlClient(info!);
        var resources = await Polling.UntilAsync(
            () =>
            {
                _appHost.ThrowIfEnded();
                return Control.GetResourcesAsync();
            },
            all => all.Any(resource => resource is { Name: "dashboard", State: ResourceState.Running })
                && all.All(resource => resource.Group != "silo" || resource.State == ResourceState.Running),
            "the dashboard and the silos to run",
            StartTimeout);
        Http = new HttpClient { BaseAddress = new Uri(resources.Single(resource => resource.Name == "dashboard").Endpoints[0]) };
        var token = Variables.GetValueOrDefault("Cluster__Dashboard__Token");
        Http.DefaultRequestHeaders.Authorization = new("Bearer", token ?? Secret);
        Chromium.SignsInAsOwner[Url] = token is null;

        await HealthyAsync(Silos);
    }

    public async ValueTask DisposeAsync()
    {
        if (Control is not null)
        {
            await Control.ShutdownAsync();
            await _appHost!.HasEndedAsync();
            Control.Dispose();
            Http?.Dispose();
        }

        if (_appHost is not null)
            await _appHost.DisposeAsync();

        _folder.Delete(recursive: true);
    }

    /// <summary>Starts a host with a cluster client.</summary>
    public async Task<IHost> ConnectAsync(Dictionary<string, string?>? settings = null, Action<IServiceCollection>? change = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.ClearProviders();
        builder.Configuration.AddJsonFile(Path.Combine(Folder, "data", "client.json"), optional: false);
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddCluster(builder.Configuration);
        change?.Invoke(builder.Services);
        var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }

    /// <summary>Starts a second dashboard on this cluster, with its own environment variables.</summary>
    internal async Task<AnotherDashboard> AnotherDashboardAsync(Dictionary<string, string> variables, string? token = null)
    {
        variables["CLUSTER_CONTROL_URL"] = Control.Info.Url;
        variables["CLUSTER_CONTROL_TOKEN"] = Control.Info.Token;
        return await AnotherDashboard.StartAsync(CreateClientFolder(), variables, token);
    }

    /// <summary>Creates a working directory in which a program finds this cluster.</summary>
    internal string CreateClientFolder()
    {
        var configuration = Directory.CreateDirectory(Path.Combine(Folder, $"client-{Guid.NewGuid():N}", ".cluster"));
        File.Copy(Path.Combine(Folder, "data", "client.json"), Path.Combine(configuration.FullName, "client.json"));
        return configuration.Parent!.FullName;
    }

    /// <summary>Waits until the cluster is healthy, the given number of silos is active, and all shards respond.</summary>
    public async Task HealthyAsync(int silos = 3)
    {
        await Polling.UntilAsync(
            () => Http.GetFromJsonAsync<JsonElement>("api/health"),
            health => health.GetProperty("status").GetString() == "Healthy" && health.GetProperty("activeSilos").GetInt32() == silos,
            $"a healthy cluster of {silos} silos",
            StartTimeout);

        // Health covers only the silos. After they start on a busy machine, the shards may need longer than a call's deadline.
        foreach (var list in (string[])["api/registers", "api/locks", "api/sagas", "api/transactions"])
            await Polling.UntilAsync(() => ProblemOfAsync(list), problem => problem is null, $"{list} to answer", StartTimeout);

        async Task<string?> ProblemOfAsync(string list)
        {
            using var answer = await Http.GetAsync($"{list}?limit=1");
            return answer.IsSuccessStatusCode ? null : await answer.Content.ReadAsStringAsync();
        }
    }

    /// <summary>Runs the CLI against this cluster.</summary>
    internal ProgramRun Run(params string[] arguments) =>
        ProgramRun.Start(Repository.Cli, _folder.FullName, ["--data", Path.Combine(_folder.FullName, "data"), .. arguments]);

    public async Task<ResourceStatus> ResourceAsync(string name) =>
        (await Control.GetResourcesAsync()).Single(resource => resource.Name == name);
}
