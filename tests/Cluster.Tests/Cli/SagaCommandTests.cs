using System.Text.Json;
using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Sagas;
using Cluster.Tests.Sagas;

namespace Cluster.Tests.Cli;

/// <summary>The saga commands against three silos in this process.</summary>
public sealed class SagaCommandTests(SagaCluster cluster) : IClassFixture<SagaCluster>, IAsyncLifetime
{
    private FakeAppHost _appHost = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _appHost = await FakeAppHost.StartAsync();

    public ValueTask DisposeAsync() => _appHost.DisposeAsync();

    [LongFact]
    public async Task Start_ThenShowListAndWatch_ReportTheSaga()
    {
        var start = await RunAsync("saga", "start", "scripted", "cli-1", "--state", """{"script":"cli-1"}""", "--wait");
        var again = await RunAsync("saga", "start", "scripted", "cli-1", "--state", """{"script":"cli-1"}""");
        var show = await RunAsync("saga", "show", "cli-1", "--json");
        var list = await RunAsync("saga", "list");
        var watch = await RunAsync("saga", "watch", "cli-1");
        var kinds = await RunAsync("saga", "kinds");

        Assert.True(start.ExitCode == ExitCode.Ok, start.Error);
        Assert.Contains("nothing was started", again.Error, StringComparison.Ordinal);
        Assert.Equal("Completed", show.Document.GetProperty("state").GetString());
        Assert.Equal(5, show.Document.GetProperty("steps").GetArrayLength());
        Assert.Contains("cli-1", list.Output, StringComparison.Ordinal);
        Assert.Contains("cli-1 is completed", watch.Output, StringComparison.Ordinal);
        Assert.Contains("impatient", kinds.Output, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task StuckCompensation_IsListedForAttention_AndSkippedWithAReason()
    {
        Script.Of("cli-2").On("pivot", _ => throw new SagaStepRefusedException("No money."))
            .On("undo two", _ => throw new InvalidOperationException("hotel closed"));
        await RunAsync("saga", "start", "scripted", "cli-2", "--state", """{"script":"cli-2"}""");
        await Eventually.TrueAsync(
            async () => (await RunAsync("saga", "list", "--attention")).Output.Contains("hotel closed", StringComparison.Ordinal),
            "the saga needs attention");
        var retry = await RunAsync("saga", "retry", "cli-2", "two", "--reason", "once more");
        var withoutReason = await RunAsync("saga", "skip", "cli-2", "two");
        var skip = await RunAsync("saga", "skip", "cli-2", "two", "--reason", "settled by phone");
        var watch = await RunAsync("saga", "watch", "cli-2");

        Assert.True(retry.ExitCode == ExitCode.Ok, retry.Error);
        Assert.Equal(ExitCode.Usage, withoutReason.ExitCode);
        Assert.True(skip.ExitCode == ExitCode.Ok, skip.Error);
        Assert.Equal(ExitCode.Failed, watch.ExitCode);
        Assert.Contains("settled by phone", (await RunAsync("saga", "show", "cli-2")).Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, (await RunAsync("saga", "cancel", "cli-2", "--reason", "too late")).ExitCode);
    }

    [LongFact]
    public async Task ListAndHistory_OfASagaWithBracketsInItsError_ShowItAsItIs_AndFilterWhatIsAsked()
    {
        Script.Of("cli-7").On("one", _ => throw new SagaStepRefusedException("[red]No[/] seat [3]."));
        await RunAsync("saga", "start", "scripted", "cli-7", "--state", """{"script":"cli-7"}""", "--wait");
        await RunAsync("saga", "start", "scripted", "cli-77", "--state", """{"script":"cli-77"}""", "--wait");
        await Eventually.TrueAsync(
            async () => (await RunAsync("saga", "list", "--state", "compensated")).Output.Contains("cli-7 ", StringComparison.Ordinal),
            "the index knows how the saga ended");

        var history = await RunAsync("saga", "history", "cli-7");
        var runs = (await RunAsync("saga", "history", "cli-7", "--json")).Document;
        var back = await RunAsync("saga", "list", "--search", "CLI-7", "--state", "compensated", "--since", "1h");
        var none = await RunAsync("saga", "list", "--search", "cli-7", "--kind", "nobody");
        var cut = await RunAsync("saga", "list", "--search", "cli-7", "--limit", "1");
        var wrong = await RunAsync("saga", "list", "--since", "yesterday");

        Assert.Contains("[red]No[/] seat [3].", (await RunAsync("saga", "show", "cli-7")).Output, StringComparison.Ordinal);
        Assert.Contains("[red]No[/] seat [3].", history.Output, StringComparison.Ordinal);
        Assert.Equal("cli-7", JsonElement.Parse(runs[0].GetProperty("input").GetString()!).GetProperty("script").GetString());
        Assert.Contains("cli-7 ", back.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("cli-77", back.Output, StringComparison.Ordinal);
        Assert.Contains("No saga matches", none.Output, StringComparison.Ordinal);
        Assert.Contains("Showing 1 of 2", cut.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, wrong.ExitCode);
        Assert.Contains("--since yesterday is not valid. Use an age", wrong.Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task State_FromAFile_IsWhatTheSagaStartsWith()
    {
        File.WriteAllText(Path.Combine(_appHost.Folder, "state.json"), """{"script":"cli-5"}""");

        var start = await RunAsync("saga", "start", "scripted", "cli-5", "--state", "@state.json", "--json");
        var missing = await RunAsync("saga", "start", "scripted", "cli-6", "--state", "@nope.json");

        Assert.True(start.ExitCode == ExitCode.Ok, start.Error);
        Assert.Contains("cli-5", start.Document.GetProperty("data").GetString(), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, missing.ExitCode);
        Assert.Contains(
            $"--state @nope.json cannot be read: there is no file {Path.Combine(_appHost.Folder, "nope.json")}",
            missing.Error,
            StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Text_ThatBeginsWithAt_IsStoredAsItIs()
    {
        File.WriteAllText(Path.Combine(_appHost.Folder, "alice"), "a file's content");

        var set = await RunAsync("register", "set", "cli/owner", "@alice");

        Assert.True(set.ExitCode == ExitCode.Ok, set.Error);
        Assert.Equal("@alice", (await RunAsync("register", "get", "cli/owner")).Output.TrimEnd());
    }

    [LongFact]
    public async Task SagaThatWaits_ShowsWhatFor_TakesASignal_AndIsTerminated()
    {
        var waiting = RunAsync("saga", "start", "waiting", "cli-waits", "--wait");
        await Eventually.GivesAsync(
            async () => (await RunAsync("saga", "show", "cli-waits")).Output,
            shown => shown.Contains("""with a payload like {"agrees":false,"note":""}""", StringComparison.Ordinal));

        var wrong = await RunAsync("saga", "signal", "cli-waits", "verdict", "--payload", "{}");
        var signal = await RunAsync("saga", "signal", "cli-waits", "verdict", "--payload", """{"agrees":true,"note":"ok"}""", "--json");
        var terminate = await RunAsync("saga", "terminate", "cli-waits", "--reason", "given up");
        var late = await RunAsync("saga", "signal", "cli-waits", "go");

        Assert.Equal(
            [ExitCode.Usage, ExitCode.Ok, ExitCode.Ok, ExitCode.Failed, ExitCode.Failed],
            new[] { wrong, signal, terminate, late, await waiting }.Select(run => run.ExitCode));
        var step = signal.Document.GetProperty("steps")[2];
        Assert.Equal("Signal", step.GetProperty("kind").GetString());
        Assert.Equal("verdict", step.GetProperty("signal").GetProperty("name").GetString());
        Assert.Contains("given up. Steps that stay done: one.", terminate.Output, StringComparison.Ordinal);
        Assert.Contains("it is terminated", late.Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Filter_SelectsTheUnfinishedSagasThatMatch_AndNeverAllByAccident()
    {
        foreach (var id in (string[])["bulk-a1", "bulk-a2", "bulk-b1"])
            await RunAsync("saga", "start", "waiting", id);
        foreach (var wrong in (string[][])[[], ["--search", ""], ["bulk-a1", "--kind", "waiting"]])
            Assert.Equal(ExitCode.Usage, (await RunAsync(["saga", "terminate", "--reason", "wrong", .. wrong])).ExitCode);

        var retry = await RunAsync("saga", "retry", "--search", "bulk-b", "--reason", "nothing waits");
        var terminate = await RunAsync("saga", "terminate", "--search", "bulk-a", "--kind", "waiting", "--reason", "given up");

        // The shard's idea of a saga's state is wrong, as after a restart.
        await cluster.Client.Grains.GetGrain<ISagaShardGrain>(SagaShards.Of("bulk-b1")).NoteAsync("bulk-b1", SagaState.Compensating, false);
        var cancel = await RunAsync("saga", "cancel", "--search", "bulk-", "--state", "running", "--reason", "called off");

        Assert.Equal((ExitCode.Failed, ExitCode.Ok), (retry.ExitCode, terminate.ExitCode));
        Assert.Contains("bulk-b1: ", retry.Error, StringComparison.Ordinal);
        Assert.Equal(("bulk-a1 bulk-a2 ", "bulk-b1"), (terminate.Output.ReplaceLineEndings(" "), cancel.Output.Trim()));
        Assert.Contains("given up", (await RunAsync("saga", "show", "bulk-a2")).Output, StringComparison.Ordinal);
        Assert.Contains("called off", (await RunAsync("saga", "show", "bulk-b1")).Output, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Filter_WithTheTagsOfAList_LeavesTheSagasThatWereNotListed()
    {
        foreach (var id in (string[])["seen-1", "seen-2"])
        {
            await RunAsync("saga", "start", "waiting", id);
            await Eventually.GivesAsync(
                () => cluster.Client.Sagas.Get(id).GetStatusAsync(Token),
                saga => saga.Steps.Count(step => step is { Kind: SagaStepKind.Signal, State: SagaStepState.Running }) == 2);
        }

        var listed = (await RunAsync("saga", "list", "--search", "seen-", "--json")).Document.EnumerateArray();
        var tags = string.Join(',', listed.Select(saga => saga.GetProperty("eTag").GetString()));
        await RunAsync("saga", "start", "waiting", "seen-3");

        var terminate = await RunAsync("saga", "terminate", "--search", "seen-", "--reason", "given up", "--if-match", tags);

        Assert.Equal((ExitCode.Failed, "seen-1 seen-2 "), (terminate.ExitCode, terminate.Output.ReplaceLineEndings(" ")));
        Assert.Contains("The saga seen-3 has changed", terminate.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, (await RunAsync("saga", "purge", "--search", "seen-", "--if-match", tags)).ExitCode);
        Assert.Equal(ExitCode.Ok, (await RunAsync("saga", "terminate", "seen-3", "--reason", "seen now")).ExitCode);
    }

    [LongFact]
    public async Task WhatIsWrong_IsSaid()
    {
        var unknown = await RunAsync("saga", "show", "cli-missing");
        var kind = await RunAsync("saga", "start", "nobody", "cli-3");
        var state = await RunAsync("saga", "start", "scripted", "cli-4", "--state", "{");

        var id = await RunAsync("saga", "show", "no id");

        Assert.Equal(ExitCode.Usage, id.ExitCode);
        Assert.StartsWith("error: 'no id' is not a valid saga ID", id.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, unknown.ExitCode);
        Assert.Contains("'cluster saga list'", unknown.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("ListAsync", unknown.Error, StringComparison.Ordinal);
        Assert.Contains("cli-missing", unknown.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, kind.ExitCode);
        Assert.Contains("'scripted'", kind.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, state.ExitCode);
        Assert.Contains("JSON", state.Error, StringComparison.Ordinal);
    }

    private Task<CliRun> RunAsync(params string[] args) =>
        CliRun.RunAsync(
            _appHost.Folder, args, (_, _, _) => Task.FromResult(new ClusterConnection(cluster.Client)), cancellationToken: Token);
}
