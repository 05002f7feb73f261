using System.Runtime.Versioning;
using System.Text.Json;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Supervision;

namespace Cluster.Tests.LocalHosting;

public sealed class LocalEngineTests
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Start_ACluster_FollowsItsOrderAndReportsWhatServesIt()
    {
        await using var running = await RunningEngine.StartAsync("--silos", "2", "--no-tour=false");

        await running.StateAsync("tour", ResourceState.Exited);

        Assert.Equal(["redis: embedded SQLite (--embedded)", "pg: embedded SQLite (--embedded)"], running.Announced);
        Assert.Equal(["redis", "pg", "grains", "silo-1", "silo-2", "dashboard", "tour"], running.Engine.Statuses.Select(s => s.Name));
        Assert.Equal(
            "the tour sees cluster-platform",
            Assert.Single(running.Engine.Logs.Tail(n => n == "tour", 10)).Text);
        Assert.All(
            ["silo-1", "silo-2", "dashboard"],
            name => Assert.True(running.Status(name).StartedAt < running.Status("tour").StartedAt, $"{name} before the tour"));
    }

    [LongFact]
    public async Task Environment_OfASiloAndOfAClient_IsWhatAspireGives()
    {
        await using var running = await RunningEngine.StartAsync("--drills");
        await running.StateAsync("silo-1", ResourceState.Running);
        await running.StateAsync("dashboard", ResourceState.Running);

        var silo = await EnvironmentOfAsync(running, "silo-1");
        var dashboard = await EnvironmentOfAsync(running, "dashboard");

        var database = $"Data Source={running.Engine.DataFolderPath}/cluster.db";
        Assert.StartsWith("cluster-", silo["Orleans__ClusterId"], StringComparison.Ordinal);
        Assert.Equal("cluster-platform", silo["Orleans__ServiceId"]);
        Assert.Equal("silo-1", silo["Orleans__Name"]);
        Assert.Equal(("Sqlite", "redis"), (silo["Orleans__Clustering__ProviderType"], silo["Orleans__Clustering__ServiceKey"]));
        Assert.Equal(("Sqlite", "redis"), (silo["Orleans__Reminders__ProviderType"], silo["Orleans__Reminders__ServiceKey"]));
        Assert.Equal(
            ("Sqlite", "grains"),
            (silo["Orleans__GrainStorage__Default__ProviderType"], silo["Orleans__GrainStorage__Default__ServiceKey"]));
        Assert.Equal((database, database), (silo["ConnectionStrings__redis"], silo["ConnectionStrings__grains"]));
        Assert.NotEqual(silo["Orleans__Endpoints__SiloPort"], silo["Orleans__Endpoints__GatewayPort"]);
        Assert.Equal("127.0.0.1", silo["Orleans__Endpoints__AdvertisedIPAddress"]);
        Assert.Equal(("silo", "service.instance.id=silo-1"), (silo["OTEL_SERVICE_NAME"], silo["OTEL_RESOURCE_ATTRIBUTES"]));
        Assert.Equal(Path.Combine(running.Engine.DataFolderPath, "work", "silo-1"), silo["Cluster__Data__WorkFolder"]);
        Assert.Equal(running.Engine.Control!.Url, silo["CLUSTER_CONTROL_URL"]);
        Assert.Equal("true", silo["Cluster__Registers__AllowDrills"]);

        Assert.Equal(silo["Orleans__ClusterId"], dashboard["Orleans__ClusterId"]);
        Assert.All([silo, dashboard], program => Assert.Equal(running.Engine.Control.Secret, program["Cluster__Secret"]));
        Assert.Equal(database, dashboard["ConnectionStrings__redis"]);
        Assert.DoesNotContain(dashboard.Keys, k => k.StartsWith("Orleans__GrainStorage", StringComparison.Ordinal)
            || k.StartsWith("Orleans__Reminders", StringComparison.Ordinal)
            || k is "ConnectionStrings__grains" or "Orleans__Endpoints__SiloPort");
    }

    [LongFact]
    public async Task SiloFile_OfARun_HasAllThatASiloOfAnotherProgramNeeds()
    {
        await using var running = await RunningEngine.PrepareAsync();
        var folder = running.Engine.DataFolderPath;

        var keys = JsonSerializer.Deserialize<Dictionary<string, string>>(
            await File.ReadAllTextAsync(Path.Combine(folder, "silo.json"), Cancelled))!;

        var database = $"Data Source={folder}/cluster.db";
        Assert.StartsWith("cluster-", keys["Orleans:ClusterId"], StringComparison.Ordinal);
        Assert.Equal("cluster-platform", keys["Orleans:ServiceId"]);
        Assert.All(
            ["Clustering", "Reminders", "GrainStorage:Default"],
            section => Assert.Equal("Sqlite", keys[$"Orleans:{section}:ProviderType"]));
        Assert.Equal((database, database), (keys["ConnectionStrings:redis"], keys["ConnectionStrings:grains"]));
        Assert.Equal("127.0.0.1", keys["Orleans:Endpoints:AdvertisedIPAddress"]);
        Assert.Equal((folder, Path.Combine(folder, "jobs")), (keys["CLUSTER_DATA"], keys["Cluster:Data:JobAssemblies"]));
        Assert.EndsWith("Trips.dll", keys["Cluster:Sagas:Assemblies:0"], StringComparison.Ordinal);

        // These keys are specific to each silo.
        Assert.DoesNotContain(keys.Keys, key => key is "Orleans:Name" or "Orleans:Endpoints:SiloPort" or "Orleans:Endpoints:GatewayPort");
    }

    [LongFact]
    public async Task SagaAssemblies_ThatTheUserNames_StayBesideThatOfTheTour()
    {
        await using var running = await RunningEngine.PrepareAsync("--Cluster:Sagas:Assemblies:0", "Mine.dll");

        var file = await File.ReadAllTextAsync(Path.Combine(running.Engine.DataFolderPath, "silo.json"), Cancelled);

        var keys = JsonSerializer.Deserialize<Dictionary<string, string>>(file)!;
        Assert.Equal(Path.GetFullPath("Mine.dll"), keys["Cluster:Sagas:Assemblies:0"]);
        Assert.EndsWith("Trips.dll", keys["Cluster:Sagas:Assemblies:1"], StringComparison.Ordinal);
    }

    [LongFact]
    [UnsupportedOSPlatform("windows")]
    public async Task Files_OfARun_AreForTheOwnerOnlyAndGoneAfterIt()
    {
        using var folder = new TestFolder();
        var control = Path.Combine(folder.FolderPath, "apphost.json");
        var client = Path.Combine(folder.FolderPath, "client.json");
        var silo = Path.Combine(folder.FolderPath, "silo.json");
        await using (var engine = RunningEngine.Create(folder.FolderPath))
        {
            await engine.PrepareAsync(_ => { }, Cancelled);

            Assert.All([control, client, silo], f => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(f)));
            Assert.Equal(engine.Control, JsonSerializer.Deserialize<ControlInfo>(File.ReadAllText(control), JsonSerializerOptions.Web));
            using var keys = JsonDocument.Parse(File.ReadAllText(client));
            Assert.Equal(
                "Sqlite", keys.RootElement.GetProperty("Orleans").GetProperty("Clustering").GetProperty("ProviderType").GetString());
            Assert.NotNull(keys.RootElement.GetProperty("ConnectionStrings").GetProperty("redis").GetString());
        }

        Assert.False(File.Exists(control) || File.Exists(client) || File.Exists(silo));
    }

    [LongFact]
    public async Task Open_AFolderThatAnotherHolds_IsRefused()
    {
        await using var running = await RunningEngine.PrepareAsync();

        var thrown = Assert.Throws<CannotStartException>(() => RunningEngine.Create(running.Engine.DataFolderPath));

        Assert.StartsWith(
            $"Another AppHost is using {running.Engine.DataFolderPath} (process {Environment.ProcessId},",
            thrown.Message,
            StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Port_ThatIsTaken_IsRefusedWithTheRemedy()
    {
        await using var running = await RunningEngine.PrepareAsync();
        var port = new Uri(running.Engine.Control!.Url).Port;

        var thrown = await Assert.ThrowsAsync<CannotStartException>(() => RunningEngine.PrepareAsync("--port", $"{port}"));

        Assert.Equal($"Port {port} is in use by another program. Stop that program, or choose another port with --port.", thrown.Message);
    }

    [LongFact]
    public async Task Scale_UpAndDown_KeepsTheNamesOfTheLowest()
    {
        await using var running = await RunningEngine.StartAsync("--silos", "2");
        await running.StateAsync("silo-2", ResourceState.Running);
        var first = running.Status("silo-1").ProcessId;

        var accepted = await running.Client.ScaleAsync("silo", 4, Cancelled);
        Assert.Equal(["silo-1", "silo-2", "silo-3", "silo-4"], accepted.Where(s => s.Group == "silo").Select(s => s.Name));
        await running.StateAsync("silo-4", ResourceState.Running);
        await running.Client.ScaleAsync("silo", 1, Cancelled);
        await Eventually.TrueAsync(() => running.Engine.Statuses.Count(s => s.Group == "silo") == 1, "three silos are gone");

        Assert.Equal(first, running.Status("silo-1").ProcessId);
        foreach (var gone in (string[])["silo-2", "silo-3", "silo-4"])
            Assert.Contains(running.Engine.Logs.Tail(n => n == gone, 100), l => l.Text == "ended in order");
    }

    [LongestFact]
    public async Task Health_OfASilo_IsShownWithItsReason()
    {
        await using var running = await RunningEngine.StartAsync();
        await running.StateAsync("silo-1", ResourceState.Running);

        await running.PostAsync("silo-1", "/health/Unhealthy");
        await running.StateAsync("silo-1", ResourceState.Unhealthy);
        Assert.Equal("membership is Unhealthy", running.Status("silo-1").Reason);
        await running.PostAsync("silo-1", "/health/Degraded");

        await Eventually.TrueAsync(
            () => running.Status("silo-1") is { State: ResourceState.Running, Reason: "membership is Degraded" },
            "it is degraded, and serves");
    }

    [LongFact]
    public async Task Death_OfASilo_StartsItAgainAtTheSameAddress()
    {
        await using var running = await RunningEngine.StartAsync();
        await running.StateAsync("silo-1", ResourceState.Running);
        var before = running.Status("silo-1");

        Signals.Send(before.ProcessId!.Value, Signals.Kill);
        await Eventually.TrueAsync(() => running.Status("silo-1") is { Restarts: 1, State: ResourceState.Running }, "it is started again");

        Assert.Equal(before.Endpoints, running.Status("silo-1").Endpoints);
        Assert.NotEqual(before.ProcessId, running.Status("silo-1").ProcessId);
    }

    [LongFact]
    public async Task StopStartRestart_OverTheControlApi_DoWhatTheySay()
    {
        await using var running = await RunningEngine.StartAsync();
        await running.StateAsync("silo-1", ResourceState.Running);
        var first = running.Status("silo-1").ProcessId;

        await running.Client.StopAsync("silo-1", Cancelled);
        Assert.Equal((ResourceState.Exited, null), (running.Status("silo-1").State, running.Status("silo-1").ProcessId));
        await running.Client.StartAsync("silo-1", Cancelled);
        await running.StateAsync("silo-1", ResourceState.Running);
        var second = running.Status("silo-1").ProcessId;
        Assert.NotEqual(first, second);
        await running.Client.RestartAsync("silo", Cancelled);
        await running.StateAsync("silo-1", ResourceState.Running);

        Assert.NotEqual(second, running.Status("silo-1").ProcessId);
        Assert.Equal(0, running.Status("silo-1").Restarts);
    }

    private static async Task<Dictionary<string, string>> EnvironmentOfAsync(RunningEngine running, string name) =>
        JsonSerializer.Deserialize<Dictionary<string, string>>(await running.GetAsync(name, "/environment"))!;
}
