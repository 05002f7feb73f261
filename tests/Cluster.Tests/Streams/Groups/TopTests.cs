using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Testing;
using static Cluster.Tests.Streams.SteppedStream;

namespace Cluster.Tests.Streams.Groups;

public sealed class TopTests
{
    private readonly SimulatedEvents _events = new();
    private readonly List<Score> _scores = [];

    [Fact]
    public void Row_ThatLeftTheTop_ReturnsWhenAnotherFalls()
    {
        var stream = new SteppedStream(_events, Output(Totals().Top(2, one => one.Points, (one, rank) => $"{rank}{one.Player}")));

        Assert.Equal("1a 2b", After(stream, new("a", 3), new("b", 2), new("c", 1)));
        Assert.Equal("1d 2a", After(stream, new Score("d", 9)));
        stream.Restart();
        Assert.Equal("1d 2b", After(stream, new Score("a", -3)));
    }

    [Fact]
    public void Change_BelowTheTop_WritesNoResult()
    {
        var stream = new SteppedStream(_events, Output(Totals().Top(1, one => one.Points).Select(one => one.Player)));

        After(stream, new Score("a", 3));
        Assert.NotNull(stream.Report.Results);
        After(stream, new Score("b", 2));
        Assert.Null(stream.Report.Results);
    }

    [Fact]
    public void NewBuild_WithAnotherCountAndOrder_RetractsTheOldTop()
    {
        var totals = Totals();
        var stream = new SteppedStream(_events, Output(totals.Top(3, one => one.Points).Select(one => one.Player)));
        Assert.Equal("a b c", After(stream, new("a", 4), new("b", 3), new("c", 2), new("d", 1)));

        stream.Restart(record => record with { IsRebuilt = false }, Output(totals.Top(1, one => -one.Points).Select(one => one.Player)));

        Assert.Equal("d", After(stream));
    }

    [Fact]
    public void Ties_InAnyOrderOfEvents_HaveTheSameWinners()
    {
        string[] words = ["d", "b", "e", "a", "c"];

        Assert.All([words, [.. Enumerable.Reverse(words)]], order => Assert.Equal(
            ["a", "b"], PipelineTest.Run(all => all.CountByKey().Top(2, word => word.Value).Select(word => word.Key), order, 3)));
    }

    [Fact]
    public void Strings_RankByCharacters_AndNullLast() => Assert.Equal(
        ["b", "ab", "ab", "a", "", null],
        PipelineTest.Run((EventStream<string?> all) => all.Top(6, word => word), [null, "a", "ab", "", "b", null, "ab"], 2));

    [Fact]
    public void Sessions_HaveATopEach() => Assert.Equal(
        ["a1:1=4", "a1:2=3", "b2:1=2", "a20:1=20"],
        PipelineTest.Run(
            (EventStream<Score> all) => Timed(all).SessionWindow(TimeSpan.FromSeconds(5))
                .Top(2, one => one.Points, one => one.Player, (one, rank, start) => $"{one.Player}{start.Second}:{rank}={one.Points}"),
            [new("a", 1), new("b", 2), new("a", 3), new("a", 4), new("a", 20)],
            4));

    [Fact]
    public void Results_OfSlidingWindows_AreRankedInTheirWindows() => Assert.Equal(
        ["a2", "b4", "b3"],
        PipelineTest.Run(
            (EventStream<Score> all) => Timed(all).Select(one => one.Player)
                .SlidingWindow(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(10)).CountByKey()
                .Top(1, one => one.Value).Select(one => $"{one.Key}{one.Value}"),
            [new("a", 1), new("a", 2), new("b", 3), new("b", 11), new("b", 12), new("b", 13)],
            4));

    [Fact]
    public void Events_BelowTheTop_LeaveTheState()
    {
        var stream = new SteppedStream(_events, Output(_events.Add(_scores).Top(2, one => one.Points).Select(one => $"{one.Points}")));

        for (var first = 0; first < 1000; first += 100)
        {
            Assert.Equal($"{first + 99} {first + 98}", After(stream, [.. Enumerable.Range(first, 100).Select(i => new Score("a", i))]));
            Assert.InRange(stream.Report.Stages[1].Entries, 2, 4);
        }
    }

    [Fact]
    public void Rows_ThatCannotBeMadeAgain_FailTheStream()
    {
        var stamped = Totals().Select(one => one with { Player = $"{Guid.NewGuid()}" });
        var stream = new SteppedStream(_events, Output(stamped.Top(3, one => one.Points).Select(one => one.Player)));

        After(stream, new Score("a", 1));
        After(stream, new Score("a", 1));

        Assert.Contains("Move that function after Top", stream.Record.Error);
    }

    [Fact]
    public void Rows_WhoseFunctionsThrow_AreSetAsideOnce()
    {
        var stream = new SteppedStream(
            _events,
            Output(Totals().Top(3, one => 60 / one.Points, (one, _) => $"{one.Player}{6 / (one.Points - 1)}")),
            EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new NodeParts([], [])));

        Assert.Equal("c6", After(stream, new("a", 0), new("b", 1), new("c", 2)));
        Assert.Equal("c6 a3 b2", After(stream, new("a", 3), new("b", 3)));
        Assert.Equal(2, _events.ResultsOf<DeadLetter>(1).Count);
    }

    [Fact]
    public void Top_ThatWouldBeWrong_IsRefused()
    {
        var (points, minute) = (Timed(_events.Add(_scores)).Select(one => one.Points), TimeSpan.FromMinutes(1));

        Assert.Contains("can only append", Refusal(() => points.Top(3, one => one)));
        Assert.Contains("can only append", Refusal(() => Totals().Select(one => one.Points).Top(3, one => one)));
        Assert.Contains("can only append", Refusal(() => points.Top(3, one => one).GroupBy(one => one).Select(g => g.Max(one => one))));
        Assert.Contains("a mix", Refusal(() => points.Concat(points.TumblingWindow(minute).Distinct()).Top(3, one => one)));
        Assert.Contains("Each session", Refusal(() => points.SessionWindow(minute).Distinct().Top(3, one => one)));
        Assert.Contains("count", Refusal(() => points.TumblingWindow(minute).Top(0, one => one)));
        Assert.Null(Refusal(() => points.TumblingWindow(minute).Top(3, one => one)));

        static string? Refusal(Func<EventStream<long>> results) =>
            Record.Exception(() => StreamCode.Write([results().OutputOf(new JsonOutput<long>("/out.json"))], out _))?.Message;
    }

    private static EventStream<Score> Timed(EventStream<Score> scores) =>
        scores.WithTime(one => DateTime.UnixEpoch.AddSeconds(one.Points), TimeSpan.Zero, Idleness.Never);

    private EventStream<Score> Totals() =>
        _events.Add(_scores).GroupBy(one => one.Player).Select(g => new Score(g.Key, g.Sum(one => one.Points)));

    private string After(SteppedStream stream, params Score[] scores)
    {
        _scores.AddRange(scores);
        stream.Run(1);
        return string.Join(' ', _events.ResultsOf<string>(0));
    }

    private sealed record Score(string Player, long Points);
}
