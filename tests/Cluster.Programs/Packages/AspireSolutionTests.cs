using System.Diagnostics;
using System.Text.RegularExpressions;
using Cluster.Programs.Cli;
using Npgsql;
using StackExchange.Redis;

namespace Cluster.Programs.Packages;

/// <summary>Builds a user's Aspire solution in an empty folder, against the NuGet packages.</summary>
public sealed partial class AspireSolutionTests : IAsyncLifetime
{
    private const string Grains = """
        namespace Shop;

        public interface ICounter : IGrainWithStringKey
        {
            Task<int> NextAsync();
        }

        public sealed class Counter : Grain<List<int>>, ICounter
        {
            public async Task<int> NextAsync()
            {
                State = [State.Sum() + 1];
                await WriteStateAsync();
                return State[0];
            }
        }
        """;

    private const string Api = """
        using Cluster;
        using Cluster.Data;

        var builder = WebApplication.CreateBuilder(args);
        builder.AddClusterClient("cluster");
        var app = builder.Build();
        var file = app.Configuration["FILE"]!;
        app.MapHealthChecks("/health");
        app.MapGet("/lock", async (ClusterClient cluster) =>
        {
            await using var held = await cluster.Locks.AcquireAsync("orders");
            return held.FencingToken;
        });
        app.MapGet("/sql", async (ClusterClient cluster) =>
            (await cluster.Sql.QueryAsync<long>($"select count(*) from read_csv({file})")).Single());
        app.MapGet("/pipeline", (ClusterClient cluster) => cluster.Data.ReadText(file).Where(line => line.Contains("Oslo")).CountAsync());
        app.MapGet("/grain", (IGrainFactory grains) => grains.GetGrain<Shop.ICounter>("visits").NextAsync());
        app.Run(app.Configuration["ADDRESS"]);
        """;

    private const string Silo = """
        using Microsoft.Extensions.Hosting;

        var builder = Host.CreateApplicationBuilder(args);
        builder.UseOrleans(silo => silo.AddCluster());
        await builder.Build().RunAsync();
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
    private readonly PackedLibraries _packages;
    private readonly ClusterCommand _cluster;
    private readonly List<string> _output = [];
    private Process? _appHost;

    public AspireSolutionTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Looks for processes in /proc.");
        _packages = new PackedLibraries(_folder.Path);
        _cluster = new ClusterCommand(Directory.CreateDirectory(_folder.File("AppHost")).FullName);
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _packages.PackAsync("Cluster", "Cluster.LocalHosting", "Cluster.Aspire.Hosting", "Cluster.Aspire.Client");
        await File.WriteAllTextAsync(_folder.File("sales.csv"), "city,price\nOslo,1\nRome,2\nOslo,3\n", Cancelled);
        await _packages.WriteAsync("Grains", Grains, ["Cluster.Client"], isProgram: false);
        await _packages.WriteAsync("Api", Api, ["Cluster.Aspire.Client"], "Microsoft.NET.Sdk.Web", references: ["Grains"]);
    }

    public ValueTask DisposeAsync()
    {
        _appHost?.Kill(entireProcessTree: true);
        _appHost?.WaitForExit();
        _appHost?.Dispose();
        _http.Dispose();
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    [LongestFact]
    public async Task LinesOfTheReadme_RunLocksQueriesGrainsAndPipelines() => await RunReadmeAsync();

    [LongestFact]
    public async Task LinesOfTheReadme_AfterAnEdit_RunTheNewPipelineOnTheSameData()
    {
        var token = await RunReadmeAsync();

        await File.WriteAllTextAsync(_folder.File("Api/Program.cs"), Api.Replace("Oslo", "Rome", StringComparison.Ordinal), Cancelled);
        await StartAsync();
        Assert.Equal((2, 1), (await NumberAsync("grain"), await NumberAsync("pipeline")));
        Assert.True(await NumberAsync("lock") > token);
        await StopAsync();
    }

    [LongestFact]
    public async Task OwnSilo_OverTheTeamsRedisAndPostgres_HasSqlByOneMorePackage()
    {
        await using var postgres = await PostgresServer.TryStartAsync();
        Assert.SkipWhen(postgres is null, PostgresServer.WhyNot);
        await using var redis = await RedisServer.TryStartAsync();
        Assert.SkipWhen(redis is null, RedisServer.WhyNot);
        await _packages.PackAsync([.. PackedLibraries.Silo, "Cluster.Query"]);
        await _packages.WriteAsync("Silo", Silo, ["Cluster.Silo", "Cluster.Silo.Sql"], references: ["Grains"]);
        await WriteAppHostAsync(
            """
            var cluster = builder.AddCluster("cluster").WithSilos<Projects.Silo>(2)
                .WithRedis(builder.AddConnectionString("cache")).WithPostgres(builder.AddConnectionString("db"));
            builder.AddProject<Projects.Api>("api").WithReference(cluster).WaitFor(cluster);
            """,
            "Api",
            "Silo");

        await StartAsync($"--ConnectionStrings:db={postgres.ConnectionString}", $"--ConnectionStrings:cache={redis.ConnectionString}");
        Assert.Equal((3, 1), (await NumberAsync("sql"), await NumberAsync("grain")));
        await StopAsync();

        await using var database = NpgsqlDataSource.Create(postgres.ConnectionString);
        await using var rows = database.CreateCommand("select count(*) from orleansstorage where grainidextensionstring = 'visits'");
        Assert.Equal(1L, await rows.ExecuteScalarAsync(Cancelled));
        await using var cache = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        Assert.Contains(cache.GetServers()[0].Keys(), key => key.ToString().Contains("/members/", StringComparison.Ordinal));
    }

    /// <summary>Returns the fencing token that the application got.</summary>
    private async Task<long> RunReadmeAsync()
    {
        var readme = await File.ReadAllTextAsync(Path.Combine(ClusterCommand.Repository, "README.md"), Cancelled);
        await WriteAppHostAsync(CSharp().Matches(readme)[1].Groups[1].Value + "cluster.WithGrains<Projects.Grains>();", "Grains");

        await StartAsync();
        var token = await NumberAsync("lock");
        Assert.Equal((3, 1, 2), (await NumberAsync("sql"), await NumberAsync("grain"), await NumberAsync("pipeline")));
        await Eventually.TrueAsync(
            async () => (await DashboardAsync()).GetProperty("state").GetString() == "Running", "the dashboard runs");
        using var http = new HttpClient { BaseAddress = new Uri($"{(await DashboardAsync()).GetProperty("endpoints")[0]}") };
        http.DefaultRequestHeaders.Authorization = new("Bearer", $"{(await _cluster.DocumentAsync("env")).GetProperty("CLUSTER_TOKEN")}");
        Assert.Contains("silo-3", await http.GetStringAsync("api/silos", Cancelled));
        await StopAsync();
        return token;

        async Task<System.Text.Json.JsonElement> DashboardAsync() => (await _cluster.DocumentAsync("status")).GetProperty("resources")
            .EnumerateArray().Single(resource => resource.GetProperty("name").GetString() == "dashboard");
    }

    private Task WriteAppHostAsync(string lines, params string[] references)
    {
        var sdk = Sdk().Match(File.ReadAllText(Path.Combine(ClusterCommand.Repository, "AppHost", "AppHost.csproj"))).Value;
        var program = $"var builder = DistributedApplication.CreateBuilder(args);\n{lines}\nbuilder.Build().Run();";
        string[] packages = ["Cluster.Aspire.Hosting", $"Aspire.Hosting.Dotnet/{sdk.Split('/')[1]}"];
        return _packages.WriteAsync("AppHost", program, packages, sdk, references: references);
    }

    /// <summary>Builds the solution, starts its AppHost, and waits until the API is healthy.</summary>
    private async Task StartAsync(params string[] arguments)
    {
        await PackedLibraries.DotnetAsync(_folder.File("AppHost"), [], "build");
        var start = new ProcessStartInfo("dotnet", [_folder.File("AppHost/bin/Debug/net11.0/AppHost.dll"), .. arguments])
        {
            WorkingDirectory = _folder.File("AppHost"),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true",
                ["ASPIRE_VERSION_CHECK_DISABLED"] = "true",
                ["DOCKER_HOST"] = $"unix://{_folder.Path}/none.sock",
                ["ADDRESS"] = _http.BaseAddress!.ToString(),
                ["FILE"] = _folder.File("sales.csv"),
                ["ASPNETCORE_ENVIRONMENT"] = "Development",

                // Aspire builds the projects again, and a compiler server would outlive it.
                ["UseSharedCompilation"] = "false",
            },
        };
        foreach (var (name, value) in FreePorts.ForAppHost())
            start.Environment[name] = value;

        _appHost = Process.Start(start)!;
        _appHost.OutputDataReceived += Keep;
        _appHost.ErrorDataReceived += Keep;
        _appHost.BeginOutputReadLine();
        _appHost.BeginErrorReadLine();
        await Eventually.TrueAsync(IsHealthyAsync, () => $"the API is healthy. The AppHost said:\n{Output()}");

        void Keep(object sender, DataReceivedEventArgs line)
        {
            lock (_output)
                _output.Add(line.Data ?? "");
        }
    }

    private string Output()
    {
        lock (_output)
            return string.Join('\n', _output);
    }

    private async Task<bool> IsHealthyAsync()
    {
        Assert.False(_appHost!.HasExited, Output());
        try
        {
            return await _http.GetStringAsync("health", Cancelled) == "Healthy";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task<long> NumberAsync(string path)
    {
        using var answer = await _http.GetAsync(path, Cancelled);
        var text = await answer.Content.ReadAsStringAsync(Cancelled);
        Assert.True(long.TryParse(text, out var number), $"/{path} answered {answer.StatusCode}: {text}");
        return number;
    }

    private async Task StopAsync()
    {
        await _cluster.DocumentAsync("down");
        await _appHost!.WaitForExitAsync(Cancelled);
        Assert.True(_appHost.ExitCode == 0, Output());
        await Eventually.TrueAsync(() => ClusterCommand.ProcessesOf(_folder.Path).Count == 0, "all processes have ended");
    }

    [GeneratedRegex(@"^```csharp\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CSharp();

    [GeneratedRegex(@"Aspire\.AppHost\.Sdk/[\d.]+")]
    private static partial Regex Sdk();
}
