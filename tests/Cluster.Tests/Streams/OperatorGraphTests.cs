using System.Collections.Concurrent;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams;

[Collection(nameof(StreamSilos))]
public sealed class OperatorGraphTests(StreamSilos silos) : IDisposable
{
    private static readonly ConcurrentDictionary<string, TaskCompletionSource<long>> Gates = [];
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Graph_WithBranches_CountsWhatEachOperatorTakes()
    {
        await File.WriteAllTextAsync(_folder.File("in.json"), "1000\nbroken\n1001\n", Token);
        var numbers = silos.Streams.From(new NumberSequence(100));
        var even = numbers.Concat(silos.Streams.From(new JsonFiles<long>(_folder.File("in.json"))))
            .Where(number => number % 2 == 0).SelectAsync(number => Task.FromResult(number));
        var stream = await even.Where(number => number < 20).CountByKey().ToView("graph_small")
            .And(even.Concat(numbers).Select(number => $"{number}").To(new TextFileOutput(_folder.File("out.txt"))))
            .WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.json"))).StartAsync("graph-counts", Token);

        await ShowsAsync(stream, "Source() 100; Source() 3; Stage(0,1) 51; Stage(2) 10; Sink(2,0) 151; Sink() 1; View(3) ");

        await stream.StopAsync(Token);
        Assert.Equal(151, File.ReadLines(_folder.File("out.txt")).Count());
        Assert.Empty((await stream.GetStatusAsync(Token)).Operators);
    }

    [LongFact]
    public async Task LateEventsOfSessions_FollowTheSessions_EvenIfDeclaredFirst()
    {
        var sessions = silos.Streams.From(new NumberSequence(4)).WithTime(_ => DateTime.UnixEpoch, TimeSpan.Zero, Idleness.Never)
            .SessionWindow(TimeSpan.FromMinutes(1));
        var stream = await sessions.Late().CountByKey().ToView("graph_late")
            .And(sessions.GroupBy(number => number).Select(g => g.Count()).Where(count => count > 1).ToView("graph_sessions"))
            .StartAsync("graph-late", Token);

        await ShowsAsync(stream, "Source() 4; Stage(0) 4; Stage(1) 0; Stage(1) 0; View(2) ; View(3) ");
        await stream.StopAsync(Token);
    }

    [LongFact]
    public async Task SqlStream_CountsEventsNotBatches_AndNamesRemediesInSql()
    {
        var (input, output) = (_folder.File("in.jsonl"), _folder.File("out.jsonl"));
        await File.WriteAllLinesAsync(input, [.. Enumerable.Range(0, 50).Select(n => $$"""{"n":{{n}}}"""), "broken"], Token);
        await silos.Client.Sql.RunAsync(
            $"CREATE STREAM graph_sql INTO '{output}' AS SELECT n FROM follow('{input}', columns = {{n: 'BIGINT'}}) WHERE n < 7");
        var stream = silos.Streams.Get("graph_sql");

        await ShowsAsync(stream, "Source() 50; Stage(0) 50; Sink(1) 7; View(1) ");
        var status = await UntilAsync(stream, now => now.HeldAt is not null);

        Assert.Equal([$"Json {input}", "SQL query", $"Json {output}", "graph_sql"], status.Operators.Select(node => node.Name));
        Assert.EndsWith("ALTER STREAM graph_sql SKIP, or create the stream with DEAD LETTERS INTO.)", status.Problem);
        await silos.Client.Sql.RunAsync("DROP STREAM graph_sql");
    }

    [LongestFact]
    public async Task BlockedCall_HasAllBackPressure_UntilItReturns()
    {
        var stream = await silos.Streams.From(new NumberSequence(5))
            .SelectAsync(number => Task.FromResult(number)).SelectAsync(_ => Gate("blocked").Task)
            .SelectAsync(number => Task.FromResult($"{number}"))
            .To(new TextFileOutput(_folder.File("out.txt"))).StartAsync("graph-blocked", Token);

        await UntilAsync(stream, now => HasPressures(now, null, 0, 1, 0, 0) && now.Operators.All(node => node.PerSecond is null));
        Gate("blocked").SetResult(1);

        await ShowsAsync(stream, "Source() 5; Stage(0) 5; Stage(1) 5; Stage(2) 5; Sink(3) 5");
        await UntilAsync(stream, now => now.Operators.All(node => node is { PerSecond: 0, BackPressure: null or < 0.5 }));
        await stream.StopAsync(Token);
    }

    [LongestFact]
    public async Task SlowCall_BehindABacklog_IsTheBottleneck_AndSetsTheRates()
    {
        var stream = await silos.Streams.From(new NumberSequence(1_000_000_000))
            .SelectAsync(async (number, call) =>
            {
                await Task.Delay(50, call.CancellationToken);
                return number % 3;
            })
            .SelectMany(number => new[] { number, number }).CountByKey().ToView("graph_slow").StartAsync("graph-slow", Token);

        var status = await UntilAsync(
            stream, now => now.Operators is [{ PerSecond: > 0 }, { BackPressure: > 0.5 }, { BackPressure: < 0.1 }, _]);

        var read = status.Operators[0].PerSecond;
        Assert.Equal([read, read, 2 * read, null], status.Operators.Select(node => node.PerSecond));
        await stream.StopAsync(Token);
    }

    [LongestFact]
    public async Task BlockedSink_HasAllBackPressure()
    {
        var lines = silos.Streams.From(new PushedEvents<string>());
        var stream = await lines.To(new TextFileOutput(_folder.File("good.txt")))
            .And(lines.To(new TextFileOutput(_folder.File("bad.txt")))).StartAsync("graph-sink", Token);
        await UntilAsync(stream, now => now.Epoch > 0);
        File.Delete(_folder.File("bad.txt"));
        Directory.CreateDirectory(_folder.File("bad.txt"));

        await stream.PushAsync(["one"], cancellationToken: Token);

        await UntilAsync(stream, now => HasPressures(now, null, 0, 1));
        await ShowsAsync(stream, "Source() 1; Sink(0) 1; Sink(0) 0");
        await stream.StopAsync(Token);
    }

    private static TaskCompletionSource<long> Gate(string name) => Gates.GetOrAdd(name, _ => new TaskCompletionSource<long>());

    private static bool HasPressures(StreamStatus status, params double?[] pressures) =>
        status.Operators.Select(node => node.BackPressure).SequenceEqual(pressures);

    private static Task<StreamStatus> UntilAsync(StreamJob stream, Func<StreamStatus, bool> holds) =>
        Eventually.GivesAsync(() => stream.GetStatusAsync(Token), holds);

    private static Task<string> ShowsAsync(StreamJob stream, string graph) => Eventually.GivesAsync(
        async () => string.Join(
            "; ",
            (await stream.GetStatusAsync(Token)).Operators.Select(node => $"{node.Kind}({string.Join(',', node.Inputs)}) {node.Count}")),
        found => found == graph);
}
