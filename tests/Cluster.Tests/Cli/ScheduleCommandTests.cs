using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Schedules;
using Cluster.Testing;
using Cluster.Tests.Sql;

namespace Cluster.Tests.Cli;

public sealed class ScheduleCommandTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Set_WithSeveralStatements_RunsThemForANamedTick_AndStatusNamesTheOneThatFails()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(
            options => options.ConfigureSilo = silo => silo.Configuration["Cluster:Sql:Worker"] = QueryFiles.Worker, Token);
        Task<CliRun> RunAsync(params string[] args) =>
            CliRun.RunAsync(appHost.Folder, args, (_, _, _) => Task.FromResult(new ClusterConnection(cluster.Client)));
        Task<CliRun> SetAsync(string sql, params string[] more) =>
            RunAsync(["schedule", "set", "leap", sql, "--cron", "0 9 29 2 *", "--time-zone", "Asia/Tokyo", .. more]);
        async Task<ScheduleStatus> RepeatAsync(string tick)
        {
            Assert.Equal("", (await RunAsync("schedule", "trigger", "leap", "--tick", tick)).Error);
            return (await Eventually.GivesAsync(() => cluster.Client.Schedules.ListAsync(Token), all => all[0].Runs[0].IsFinal))[0];
        }

        await File.WriteAllTextAsync(
            Path.Combine(appHost.Folder, "leap.sql"),
            "CREATE TABLE days AS SELECT $tick AS day;\nDELETE FROM missing;\nDROP TABLE days;\n",
            Token);
        Assert.Contains("a statement that writes", (await SetAsync("SELECT 1")).Error, StringComparison.Ordinal);
        Assert.Equal("Set leap.", (await SetAsync("@leap.sql", "--missed", "runall", "--if-match", "none")).Output.Trim());
        Assert.Contains("has changed", (await SetAsync("VACUUM days", "--if-match", "none")).Error, StringComparison.Ordinal);
        var refused = await RunAsync("schedule", "trigger", "leap", "--tick", "2024-02-29T09:00");
        Assert.Contains("is not a tick", refused.Error, StringComparison.Ordinal);

        var failed = await RepeatAsync("2020-02-29T09:00+09:00");

        Assert.Equal((MissedTicks.RunAll, ScheduleRunState.Failed), (failed.Definition.Missed, failed.Runs[0].State));
        Assert.StartsWith("Statement 2 of 3 (DELETE FROM missing) ended the run: ", failed.Runs[0].Message, StringComparison.Ordinal);
        var attention = Assert.Single((await RunAsync("status", "--json")).Document.GetProperty("attention").EnumerateArray());
        Assert.Equal("schedule leap", $"{attention.GetProperty("kind")} {attention.GetProperty("name")}");
        Assert.Contains("Needs attention:\nschedule leap: The run", (await RunAsync("status")).Output, StringComparison.Ordinal);

        await SetAsync("INSERT INTO days VALUES ($tick); INSERT INTO days SELECT max(day) FROM days", "--if-match", failed.ETag!);
        Assert.NotNull((await RepeatAsync("2024-02-29")).SucceededAt);
        var days = await cluster.Client.Sql.QueryAsync<DateTimeOffset>($"SELECT day FROM days ORDER BY day", Token);
        Assert.Equal(["2020-02-29 00:00:00Z", "2024-02-29 00:00:00Z", "2024-02-29 00:00:00Z"], days.Select(day => $"{day:u}"));
        Assert.Empty((await RunAsync("status", "--json")).Document.GetProperty("attention").EnumerateArray());
    }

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
