using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>Tests the API with which users unit-test their streams.</summary>
public sealed class PipelineTestTests
{
    private const int Seeds = 10;
    private static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void Run_WithWindows_YieldsThemInTheOrderOfTimeAndKeys() => Assert.Equal(
        [new PageClicks("/", Noon, 2), new PageClicks("/help", Noon, 1), new PageClicks("/", Noon.AddMinutes(1), 1)],
        PipelineTest.Run(
            PerMinute,
            [
                new Click("/", Noon), new Click("/help", Noon.AddSeconds(1)), new Click("/", Noon.AddSeconds(59)),
                new Click("/", Noon.AddSeconds(60)),
            ],
            Seeds));

    [Fact]
    public void Run_WithoutWindows_YieldsTheLastResultOfEachGroup() => Assert.Equal(
        [KeyValuePair.Create("a", 2L), KeyValuePair.Create("b", 1L)],
        PipelineTest.Run((EventStream<string> lines) => lines.SelectMany(line => line.Split(' ')).CountByKey(), ["a b", "a"], Seeds));

    [Fact]
    public void Run_WithAnEventAfterItsWindow_YieldsItAsLate() => Assert.Equal(
        [new Click("/late", Noon)],
        PipelineTest.Run(
            (EventStream<Click> clicks) =>
                clicks.WithTime(click => click.Time, TimeSpan.FromMinutes(1)).TumblingWindow(TimeSpan.FromMinutes(1)).Late(),
            [new("/", Noon), new("/in time", Noon.AddMinutes(-1)), new("/", Noon.AddMinutes(2)), new("/late", Noon)],
            Seeds));

    [Fact]
    public void Run_WithAJoin_YieldsThePairsOfEachWindow() => Assert.Equal(
        ["/ after /", "/ after /", "/ after /", "/ after /", "/ after /"],
        PipelineTest.Run(
            (EventStream<Click> clicks) =>
            {
                var minutes = clicks.WithTime(click => click.Time).TumblingWindow(TimeSpan.FromMinutes(1));
                return minutes.Join(minutes, click => click.Page, click => click.Page, (one, other) => $"{one.Page} after {other.Page}");
            },
            [new("/", Noon), new("/", Noon), new("/", Noon.AddMinutes(1))],
            Seeds));

    [Fact]
    public void Run_WithAFunctionThatDependsOnMoreThanTheEvent_SaysSo()
    {
        var failure = Assert.Throws<InvalidOperationException>(() =>
            PipelineTest.Run(
                (EventStream<int> numbers) => numbers.Select(number => number + Guid.NewGuid().GetHashCode()), [1, 2, 3], Seeds));

        Assert.Contains("depends on more than its arguments", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Run_WithAFunctionThatThrows_YieldsItsMessage()
    {
        var failure = Assert.Throws<InvalidOperationException>(() =>
            PipelineTest.Run(
                (EventStream<int> numbers) =>
                    numbers.Select(number => number > 2 ? throw new InvalidOperationException("too much") : number),
                [1, 2, 3],
                Seeds));

        Assert.Equal("too much", failure.Message);
    }

    [Fact]
    public void Window_WithoutTime_NamesTheRemedy() => Assert.Contains(
        "WithTime",
        Assert.Throws<InvalidOperationException>(
            () => PipelineTest.Run((EventStream<Click> clicks) => clicks.TumblingWindow(TimeSpan.FromMinutes(1)).Distinct(), [], Seeds))
            .Message,
        StringComparison.Ordinal);

    private static EventStream<PageClicks> PerMinute(EventStream<Click> clicks) => clicks
        .WithTime(click => click.Time)
        .TumblingWindow(TimeSpan.FromMinutes(1))
        .GroupBy(click => click.Page)
        .Select(g => new PageClicks(g.Key, g.Start, g.Count()));

    public sealed record Click(string Page, DateTime Time);

    public sealed record PageClicks(string Page, DateTime Start, long Clicks);
}
