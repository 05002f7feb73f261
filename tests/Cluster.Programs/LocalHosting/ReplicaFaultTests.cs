using Cluster.LocalHosting.Control;

namespace Cluster.Programs.LocalHosting;

/// <summary>Tests scaling and crashes of a running application's replicas.</summary>
public sealed class ReplicaFaultTests : IDisposable
{
    private readonly FaultFolder _folder = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Scale_UpAndDownFromOutside_DrainsTheHighestNumbers()
    {
        await using var appHost = AppHostProcess.Start(_folder.FolderPath, "--embedded");
        await appHost.WaitUntilReadyAsync();

        await appHost.Client.ScaleAsync("silo", 4, Cancelled);
        await UntilAsync(appHost, silos => silos.Count == 4 && silos.All(s => s.State == ResourceState.Running));
        var four = await SilosAsync(appHost);
        await appHost.Client.ScaleAsync("silo", 1, Cancelled);
        await UntilAsync(appHost, silos => silos.Count == 1);

        Assert.Equal(four[0].ProcessId, Assert.Single(await SilosAsync(appHost)).ProcessId);
        await appHost.GoneAsync([.. four.Skip(1).Select(s => s.ProcessId!.Value)]);
        foreach (var gone in four.Skip(1))
            Assert.Contains("ended in order", await File.ReadAllTextAsync(gone.LogFile!, Cancelled), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Kill9_OfAReplicaAgainAndAgain_IsAnsweredEachTime()
    {
        await using var appHost = AppHostProcess.Start(_folder.FolderPath, "--embedded");
        await appHost.WaitUntilReadyAsync();

        for (var deaths = 1; deaths <= 3; deaths++)
        {
            AppHostProcess.Send((await appHost.StatusAsync("silo-2")).ProcessId!.Value, AppHostProcess.Kill);
            await UntilAsync(
                appHost,
                silos => silos.Single(s => s.Name == "silo-2") is { State: ResourceState.Running } silo && silo.Restarts == deaths);
        }

        Assert.Equal(0, (await appHost.StatusAsync("silo-1")).Restarts);
        var log = await File.ReadAllTextAsync(Path.Combine(_folder.FolderPath, "logs", "apphost.log"), Cancelled);
        Assert.Contains("silo-2 was ended by signal 9; starts again after 0.5 s", log, StringComparison.Ordinal);
        Assert.Contains("silo-2 was ended by signal 9; starts again after 1 s", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Output_ThroughAPipe_ReportsEventsInOrder()
    {
        await using var appHost = AppHostProcess.Start(_folder.FolderPath, "--embedded", "--silos", "1");
        await appHost.WaitUntilReadyAsync();
        await appHost.TrueAsync(() => appHost.Output.Contains("Ctrl+C stops everything."), "it says that it is ready");
        var address = (await appHost.StatusAsync("silo-1")).Endpoints[0];
        var dashboard = appHost.Client.Info.SignInLink((await appHost.StatusAsync("dashboard")).Endpoints[0]);
        appHost.Signal(AppHostProcess.Terminate);
        Assert.Equal(0, await appHost.EndAsync());
        await appHost.TrueAsync(() => appHost.Output.Contains("Stopped."), "it says that it has stopped");

        string[] expected =
        [
            "redis: embedded SQLite (--embedded)",
            $"silo-1       running          {address}",
            "the tour sees cluster-platform",
            "tour         exited",
            $"Dashboard: {dashboard}",
            "Stopped.",
        ];
        Assert.Equal(expected, appHost.Output.Where(expected.Contains));
    }

    private static async Task<List<ResourceStatus>> SilosAsync(AppHostProcess appHost) =>
        [.. (await appHost.Client.GetResourcesAsync(Cancelled)).Where(s => s.Group == "silo")];

    private static async Task UntilAsync(AppHostProcess appHost, Func<List<ResourceStatus>, bool> condition)
    {
        await foreach (var statuses in appHost.Client.WatchAsync(Cancelled))
        {
            if (condition([.. statuses.Where(s => s.Group == "silo")]))
                return;
        }

        Assert.Fail("The AppHost ended: " + string.Join('\n', appHost.Output));
    }
}
