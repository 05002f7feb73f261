using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Testing;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Tests.Streams;

/// <summary>A bad event blocks the stream and is reported, is skipped, or becomes a dead letter.</summary>
[Collection(nameof(StreamSilos))]
public sealed class BadEventTests(StreamSilos cluster, PostgresForStreams database) : IClassFixture<PostgresForStreams>, IDisposable
{
    private const string Lines = """
        {"shop":"a","price":1}
        {"shop":"a","pri
        {"shop":"b","price":0}
        {"shop":"a","price":-1}
        {"shop":"b","price":4}

        """;

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task BrokenLineAndThrowingFunction_GoToTheDeadLetters_AndCountNowhere()
    {
        var stream = await Totals("lettered").WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.out")))
            .StartAsync("lettered", Ended);

        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 5);
        await stream.StopAsync(Ended);

        Assert.Equal((2, 1, null), (status.SetAside, status.Filtered, status.Problem));
        Assert.StartsWith("Set aside: 2. The last one was", Assert.Single(status.Warnings), StringComparison.Ordinal);
        await cluster.ShowsAsync("lettered", new Takings("a", 1 + 4), new Takings("b", 1 + 1));
        var letters = (await File.ReadAllLinesAsync(_folder.File("dead.out"), Ended))
            .Select(line => JsonSerializer.Deserialize<DeadLetter>(line)!);
        Assert.Collection(
            letters,
            line => Assert.Equal(
                ("""{"shop":"a","pri""", true), (line.Event, line.Place.Contains("line 2", StringComparison.OrdinalIgnoreCase))),
            zero => Assert.Equal((new DivideByZeroException().Message, true),
                (zero.Error, zero.Place.Contains("line 3", StringComparison.OrdinalIgnoreCase))));
    }

    [LongFact]
    public async Task BrokenLineAndThrowingFunction_AreNamed_AndSkippedOneByOne()
    {
        var stream = await Totals("skipped").StartAsync("skipped", Ended);

        var held = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.HeldAt is not null);
        Assert.Contains("""The event: {"shop":"a","pri""", held.Problem, StringComparison.Ordinal);
        Assert.Equal(held.HeldAt, await stream.IfMatch(held.ETag).SkipAsync(Ended));

        var failed = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.State == StreamState.Failed);
        Assert.Contains("""The event: {"Shop":"b","Price":0""", failed.Problem, StringComparison.Ordinal);
        await Assert.ThrowsAsync<StateChangedException>(() => stream.IfMatch(held.ETag).SkipAsync(Ended));
        await stream.IfMatch(failed.ETag).SkipAsync(Ended);

        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 5);
        Assert.Equal((2, null, null), (status.SetAside, status.Problem, status.HeldAt));
        await cluster.ShowsAsync("skipped", new Takings("a", 1 + 4), new Takings("b", 1 + 1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => stream.SkipAsync(Ended));
        await Assert.ThrowsAsync<StateChangedException>(() => stream.IfMatch(failed.ETag).StopAsync(Ended));
        await Assert.ThrowsAsync<StateChangedException>(() => stream.IfMatch(failed.ETag).RewindAsync(DateTimeOffset.UnixEpoch, Ended));
        await stream.IfMatch(status.ETag).StopAsync(Ended);
        await Assert.ThrowsAsync<StateChangedException>(() => stream.IfMatch(status.ETag).ForgetAsync(Ended));
    }

    [LongFact]
    public async Task PushedEvents_ThatAreNeverIdle_CloseWindowsByTheirLatest_AndAreRewound()
    {
        var day = new DateTime(2025, 3, 1, 0, 0, 0, DateTimeKind.Utc);
        var stream = await cluster.Streams.From(new PushedEvents<Purchase>()).WithTime(sale => sale.Time, TimeSpan.Zero, Idleness.Never)
            .TumblingWindow(TimeSpan.FromDays(1)).GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Count()))
            .ToView("rewound").StartAsync("rewound", Ended);
        await stream.PushAsync([new Purchase("a", 1, day)], null, Ended);
        await stream.PushAsync([new Purchase("wrong", 1, day.AddDays(200))], null, Ended);
        await cluster.ShowsAsync("rewound", new Takings("a", 1));

        await stream.RewindAsync(day, Ended);
        await stream.PushAsync([new Purchase("b", 1, day.AddDays(1)), new("c", 1, day.AddDays(2))], null, Ended);

        await cluster.ShowsAsync("rewound", new Takings("a", 1), new Takings("b", 1));
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public async Task Table_LosesRowsThatAreTakenBack_AndANulIsPassedByANewBuildWithDeadLetters()
    {
        Assert.SkipWhen(database.Configuration is null, PostgresServer.WhyNot);
        var shop = database.Configuration.GetConnectionString("shop")!;
        await using var connection = new NpgsqlConnection(shop);
        await connection.OpenAsync(Ended);
        await RunAsync("CREATE TABLE rare (key text PRIMARY KEY, value bigint); CREATE TABLE dead (event text, place text, error text)");
        var outputs = cluster.Streams.From(new PushedEvents<string>()).CountByKey().Where(word => word.Value < 2)
            .To(new PostgresOutput<KeyValuePair<string, long>>(shop, "rare", ["Key"]));
        var stream = await outputs.StartAsync("rare", Ended);
        await stream.PushAsync(["a", "b"], null, Ended);
        await RowsAsync("a b");

        await stream.PushAsync(["a", "c", "nul\0"], null, Ended);
        var held = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.HeldAt is not null);
        await outputs.WithDeadLetters(new PostgresOutput<DeadLetter>(shop, "dead")).StartAsync("rare", Ended);
        await RowsAsync("b c");
        await stream.StopAsync(Ended);

        Assert.Equal(held.HeldAt!.Event, await RunAsync("SELECT string_agg(event, ' ') FROM dead"));
        Assert.Equal(1, (await stream.GetStatusAsync(Ended)).SetAside);

        Task<object?> RunAsync(string sql) => ConnectorTests.ExecuteAsync(connection, sql);

        Task RowsAsync(string rows) => Eventually.GivesAsync(
            async () => (string?)await RunAsync("SELECT string_agg(key, ' ' ORDER BY key) FROM rare"), found => found == rows);
    }

    [LongFact]
    public async Task Result_ThatItsSinkRefuses_IsSkipped_AndTheRestOfItsEpochIsWritten()
    {
        var file = _folder.File("shops.txt");
        var stream = await cluster.Streams.From(new PushedEvents<string>()).Select(shop => shop == "none" ? null! : shop)
            .To(new TextOutput(file)).StartAsync("refused", Ended);
        await stream.PushAsync(["a", "none", "b"], null, Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.HeldAt is not null);

        Assert.Contains($"for TextOutput {file}", (await stream.SkipAsync(Ended)).Place, StringComparison.Ordinal);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status is { SetAside: 1, Problem: null });
        await stream.StopAsync(Ended);

        Assert.Equal("a\nb\n", await File.ReadAllTextAsync(file, Ended));
    }

    [LongFact]
    public void Letter_TooLargeForItsSink_IsCut()
    {
        var events = new SimulatedEvents { Refuses = result => (result as string ?? ((DeadLetter)result!).Event).Length > 1000 };
        var stream = new SteppedStream(
            events,
            SteppedStream.Output(events.Add(["small", new string('x', 2000)])),
            EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new NodeParts([], [])));

        stream.Run();

        Assert.Equal(["small"], events.ResultsOf<string>(0));
        Assert.Equal($"{new string('x', 300)}... ({2000:N0} characters)", Assert.Single(events.ResultsOf<DeadLetter>(1)).Event);
    }

    [LongFact]
    public async Task Output_InTheInputFolder_IsRefusedAtTheStart()
    {
        var looped = cluster.Streams.From(new TextFiles(_folder.Path)).To(new TextOutput(_folder.File("copy.txt")));

        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => looped.StartAsync("looped", Ended));

        Assert.Contains("would read its own results", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>The count is emitted before the sum's selector throws.</summary>
    private StreamOutputs Totals(string view)
    {
        File.WriteAllText(_folder.File("in.json"), Lines);
        return cluster.Streams.From(new JsonFiles<Purchase>(_folder.File("in.json"))).Where(sale => sale.Price >= 0)
            .GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Count() + g.Sum(sale => 4 / sale.Price))).ToView(view);
    }
}
