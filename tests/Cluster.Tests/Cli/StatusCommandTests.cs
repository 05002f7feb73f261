using Cluster.Cli;
using Cluster.Cli.Resources;
using Cluster.LocalHosting.Control;
using Cluster.Streams;

namespace Cluster.Tests.Cli;

public sealed class StatusCommandTests
{
    [Fact]
    public async Task Status_WithJson_HasAppHostResourcesAndWhyThereAreNoSilos()
    {
        await using var appHost = await FakeAppHost.StartAsync();

        var run = await CliRun.RunAsync(appHost.Folder, ["status", "--json"]);

        Assert.Equal(ExitCode.Ok, run.ExitCode);
        Assert.Empty(run.Error);
        Assert.Equal(Environment.ProcessId, run.Document.GetProperty("appHost").GetProperty("processId").GetInt32());
        Assert.False(run.Document.GetProperty("appHost").TryGetProperty("token", out _), "The token must not be printed.");
        Assert.Equal(
            ["redis", "silo-1", "silo-2"],
            run.Document.GetProperty("resources").EnumerateArray().Select(r => r.GetProperty("name").GetString()));
        Assert.Equal("Running", run.Document.GetProperty("resources")[0].GetProperty("state").GetString());
        Assert.Equal("no silo in this test", run.Document.GetProperty("silosError").GetString());
    }

    [Fact]
    public async Task Status_Plain_ShowsEachResourceOnALineOfItsOwn()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        appHost.Resources =
        [
            FakeAppHost.Resource("redis"),
            FakeAppHost.Resource("silo-1", "silo", ResourceState.Unhealthy, "membership store unreachable"),
        ];

        var run = await CliRun.RunAsync(appHost.Folder, ["status"]);

        var lines = run.Output.Split('\n');
        Assert.Contains(lines, line => line.StartsWith("redis") && line.Contains("Running") && line.Contains("http://127.0.0.1/redis"));
        Assert.Contains(
            lines, line => line.StartsWith("silo-1") && line.Contains("Unhealthy") && line.Contains("membership store unreachable"));
        Assert.Contains(lines, line => line.Contains("no silo in this test"));
    }

    [Fact]
    public void Attention_OfStreams_NamesOnlyWhatAPersonMustLookAt()
    {
        var copy = new TableCopy { Table = "parts", Source = "public.parts", State = TableCopyState.Following };
        var well = new StreamStatus { Name = "shop", State = StreamState.Running, StartedAt = default, Copies = [copy] };
        var stoppedCopy = copy with { State = TableCopyState.Stopped, Message = "Its key is gone." };

        Assert.Empty(Attention.Of(well with { RetainedLogBytes = 1 << 20, Lag = TimeSpan.FromSeconds(30) }));
        Assert.Empty(Attention.Of(well with { State = StreamState.Stopped }));
        Names("stream shop: It is blocked. Bad row.", well with { Problem = "Bad row." });
        Names("stream shop: It has failed. Bad code.", well with { State = StreamState.Failed, Problem = "Bad code." });
        Names("stream shop: It is 10 min", well with { Lag = TimeSpan.FromMinutes(10) });
        Names("stream shop: PostgreSQL keeps", well with { RetainedLogBytes = 2L << 30 });
        Names("stream shop: PostgreSQL keeps", well with { State = StreamState.Stopped, RetainedLogBytes = 56 });
        Names("stream shop: These copies wait", well with { Copies = [copy with { State = TableCopyState.Filling }] });
        Names(
            "copy parts: It does not follow public.parts in the stream shop. Its key is gone.",
            well with { Copies = [stoppedCopy], Problem = "A copy has stopped.", IsProblemOfCopies = true });

        static void Names(string start, StreamStatus stream)
        {
            var (kind, name, problem) = Assert.Single(Attention.Of(stream));
            Assert.StartsWith(start, $"{kind} {name}: {problem}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Status_OfEmbeddedStorage_NamesServersOnlyInJson()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        string[] servers = ["redis", "pg", "grains"];
        appHost.Resources =
            [.. servers.Select(name => FakeAppHost.Resource(name) with { Source = "embedded SQLite (as pg)", Endpoints = [] })];

        var plain = await CliRun.RunAsync(appHost.Folder, ["status"]);
        var json = await CliRun.RunAsync(appHost.Folder, ["status", "--json"]);

        Assert.Matches("^sqlite +Running", Assert.Single(plain.Output.Split('\n'), line => line.Contains("SQLite")));
        Assert.DoesNotMatch(@"\b(redis|pg|grains)\b", plain.Output);
        Assert.Equal(servers, json.Document.GetProperty("resources").EnumerateArray().Select(one => one.GetProperty("name").GetString()));
    }

    [Fact]
    public async Task Status_FromAFolderBelow_FindsTheNearestCluster()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        var below = Directory.CreateDirectory(Path.Combine(appHost.Folder, "a", "b")).FullName;

        var run = await CliRun.RunAsync(below, ["status", "--json"]);

        Assert.Equal(ExitCode.Ok, run.ExitCode);
    }

    [Theory]
    [InlineData("")]
    [InlineData(".cluster")]
    public async Task Status_WithData_TakesTheDataFolderOrTheOneAroundIt(string part)
    {
        using var elsewhere = new TemporaryFolder();
        await using var appHost = await FakeAppHost.StartAsync();

        var run = await CliRun.RunAsync(elsewhere.Path, ["status", "--json", "--data", Path.Combine(appHost.Folder, part)]);

        Assert.Equal(ExitCode.Ok, run.ExitCode);
    }

    [Fact]
    public async Task Status_OfAnAppHostThatAnswersNoMore_IsExitCode3()
    {
        using var folder = new TemporaryFolder();
        folder.Write(".cluster/apphost.json", $$"""{"url":"http://127.0.0.1:1","token":"t","processId":{{Environment.ProcessId}},"""
            + """ "dataFolder":"/none","startedAt":"2026-01-01T00:00:00Z"}""");

        var run = await CliRun.RunAsync(folder.Path, ["status", "--json"]);

        Assert.Equal(ExitCode.NoCluster, run.ExitCode);
        Assert.Equal("no-cluster", run.ErrorDetail.GetProperty("kind").GetString());
        Assert.Empty(run.Output);
    }

    [Fact]
    public async Task Status_WatchedWithJson_IsOneDocumentALineUntilCancelled()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var asked = 0;

        var run = await CliRun.RunAsync(
            appHost.Folder,
            ["status", "--watch", "--json"],
            (_, _, _) =>
            {
                // By the second poll, the command has written one document.
                if (++asked == 2)
                    cancel.Cancel();

                throw new CommandFailedException(ExitCode.NoCluster, "none");
            },
            cancellationToken: cancel.Token);

        Assert.Equal(ExitCode.Cancelled, run.ExitCode);
        Assert.Empty(run.Error);
        var lines = run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.NotEmpty(lines);
        Assert.All(lines, line => System.Text.Json.JsonDocument.Parse(line));
    }
}
