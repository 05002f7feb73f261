using System.Text.Json;
using Cluster.Streams;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Streams;

/// <summary>A bad event holds a stream up by name, is skipped, or goes to the dead letters.</summary>
[Collection(nameof(StreamSilos))]
public sealed class BadEventTests(StreamSilos cluster) : IDisposable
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

    [Fact]
    public async Task BrokenLineAndThrowingFunction_GoToTheDeadLetters_AndCountNowhere()
    {
        var stream = await Totals("lettered").WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.out"))).StartAsync("lettered", Ended);

        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 5);
        await stream.StopAsync(Ended);

        Assert.Equal((2, 1, null), (status.SetAside, status.Filtered, status.Problem));
        Assert.StartsWith("Set aside: 2. The last one was", Assert.Single(status.Warnings), StringComparison.Ordinal);
        await cluster.ShowsAsync("lettered", new Takings("a", 1 + 4), new Takings("b", 1 + 1));
        var letters = (await File.ReadAllLinesAsync(_folder.File("dead.out"), Ended)).Select(line => JsonSerializer.Deserialize<DeadLetter>(line)!);
        Assert.Collection(
            letters,
            line => Assert.Equal(("""{"shop":"a","pri""", true), (line.Event, line.Place.Contains("line 2", StringComparison.OrdinalIgnoreCase))),
            zero => Assert.Equal((new DivideByZeroException().Message, true), (zero.Error, zero.Place.Contains("line 3", StringComparison.OrdinalIgnoreCase))));
    }

    [Fact]
    public async Task BrokenLineAndThrowingFunction_AreNamed_AndSkippedOneByOne()
    {
        var stream = await Totals("skipped").StartAsync("skipped", Ended);

        var held = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.HeldAt is not null);
        Assert.Contains("""The event: {"shop":"a","pri""", held.Problem, StringComparison.Ordinal);
        Assert.Equal(held.HeldAt, await stream.SkipAsync(Ended));

        var failed = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.State == StreamState.Failed);
        Assert.Contains("""The event: {"Shop":"b","Price":0""", failed.Problem, StringComparison.Ordinal);
        await stream.SkipAsync(Ended);

        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 5);
        Assert.Equal((2, null, null), (status.SetAside, status.Problem, status.HeldAt));
        await cluster.ShowsAsync("skipped", new Takings("a", 1 + 4), new Takings("b", 1 + 1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => stream.SkipAsync(Ended));
        await stream.StopAsync(Ended);
    }

    [Fact]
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

    /// <summary>The count is put out before the sum's function throws.</summary>
    private StreamOutputs Totals(string view)
    {
        File.WriteAllText(_folder.File("in.json"), Lines);
        return cluster.Streams.From(new JsonFiles<Purchase>(_folder.File("in.json"))).Where(sale => sale.Price >= 0)
            .GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Count() + g.Sum(sale => 4 / sale.Price))).ToView(view);
    }
}
