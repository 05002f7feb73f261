using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Testing;

namespace Cluster.Tests.Cli;

public sealed class ScheduleCommandTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Schedule_IsListedPausedTriggeredResumedAndDeleted()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(cancellationToken: Token);
        Task<CliRun> RunAsync(params string[] args) =>
            CliRun.RunAsync(appHost.Folder, ["schedule", .. args], (_, _, _) => Task.FromResult(new ClusterConnection(cluster.Client)));
        await cluster.Client.Schedules.SetAsync(new("leap", "0 9 29 2 *") { TimeZone = "Asia/Tokyo", Sql = "DELETE FROM [red]" }, Token);

        Assert.Matches(@"leap +0 9 29 2 \* +Asia/Tokyo +\d+-02-29 00:00:00 +- +DELETE FROM \[red\]", (await RunAsync("list")).Output);
        Assert.Equal("Paused leap.", (await RunAsync("pause", "leap")).Output.Trim());
        var seen = (await RunAsync("list", "--json")).Document[0].GetProperty("eTag").GetString()!;
        var both = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => RunAsync("trigger", "leap", "--json", "--if-match", seen)));
        var run = Assert.Single(both, one => one.ExitCode == ExitCode.Ok).Document.GetProperty("run").GetString();
        Assert.Contains("The schedule leap has changed", (await RunAsync("delete", "leap", "--if-match", seen)).Error);
        Assert.Equal(ExitCode.Failed, (await RunAsync("resume", "leap", "--if-match", "")).ExitCode);
        var shown = await Eventually.GivesAsync(
            () => RunAsync("list", "leap"), list => list.Output.Contains($"{run}  failed", StringComparison.Ordinal));
        Assert.Contains("paused", shown.Output, StringComparison.Ordinal);
        await RunAsync("resume", "leap");
        Assert.False((await RunAsync("list", "--json")).Document[0].GetProperty("isPaused").GetBoolean());

        Assert.Equal(ExitCode.Ok, (await RunAsync("delete", "leap")).ExitCode);
        Assert.Contains("There is no schedule 'leap'", (await RunAsync("pause", "leap")).Error, StringComparison.Ordinal);
    }
}
