using Cluster.Streams;

namespace Cluster.Tests.Streams.Joins;

public sealed class IntervalJoinTests : JoinTestBase
{
    [Fact]
    public void Join_AfterTheWatermark_FreesStateAndAccountsForEachEvent()
    {
        Start(Timed(Left).Join(Timed(Right), KeyOf, KeyOf, Seconds(-1), Seconds(2), Pair));
        Add([new("a", 10), new("b", 10), new(null, 10), new("a", 9)], [new("a", 8), new("a", 9), new(null, 10), new("a", 12)]);
        Assert.Equal("a10:12 a10:9", Results);

        Add([new(null, 99)], [new("a", 13), new(null, 99)]);

        Assert.Equal("a10:12 a10:9", Results);
        Assert.Equal((0, 1, 7), (Stream.Report.Stages[1].Entries, Stream.Record.Late, Stream.Record.Counts.Filtered));
    }

    [Fact]
    public void LeftJoin_WithTheWatermarkAtTheBound_StillWaitsForAMatch()
    {
        Start(Timed(Left).LeftJoin(Timed(Right), KeyOf, KeyOf, Seconds(0), Seconds(5), Pair));
        Add([new("a", 0), new("b", 0), new("c", 9)], [new(null, 5)]);
        Add([], [new("a", 5)]);
        Assert.Equal("a0:5", Results);

        Stream.Restart();
        Add([], [new("b", 6)]);

        Assert.Equal("a0:5 b0:", Results);
    }

    [Fact]
    public void LeftJoin_AfterARewind_MatchesNewEventsAndRepeatsNothing()
    {
        Start(Timed(Left).LeftJoin(Timed(Right), KeyOf, KeyOf, Seconds(0), Seconds(5), Pair));
        Add([new("a", 1), new("a", 9000)], [new("a", 8000)]);

        Stream.Restart(record => record.RewoundTo(Noon.Ticks));
        Add([new("a", 2)], [new("a", 3)]);
        Stream.Restart();
        Add([], [new("a", 9001)]);

        Assert.Equal(("a1: a2:3 a9000:9001", 0), (Results, Stream.Record.Late));
    }

    [Fact]
    public void Selector_ThatThrows_SetsOnlyThatPairAside()
    {
        Start(Timed(Left).Join(Timed(Right), KeyOf, KeyOf, Seconds(0), Seconds(5), (_, right) => $"{6 / right.Second}"), DeadLetters);

        Add([new("a", 0)], [new("a", 0), new("a", 2)]);

        Assert.Equal("3", Results);
        Assert.Contains("\"Right\"", Assert.Single(Events.ResultsOf<DeadLetter>(1)).Event, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task HotKey_InReverseOrder_StoresOnlyWhatChanged()
    {
        const int Count = 50_000;
        Mark[] marks = [.. Enumerable.Range(0, Count).Select(i => new Mark("hot", Count - i))];
        Start(Timed(Left, lateness: Count).Join(Timed(Right, lateness: Count), KeyOf, KeyOf, Seconds(0), Seconds(0), Pair));
        Add(marks, marks);

        Add([new("hot", 7)], []);

        Assert.Equal(Count + 1, Events.ResultsOf<string>(0).Count);
        Assert.InRange((await Stream.ReadAsync(Stream.Record.State[0].Documents[^1])).Length, 1, 100);
    }

    [Fact]
    public void Join_WithoutTimeOrWithWrongBounds_IsRefused()
    {
        Assert.Throws<InvalidOperationException>(() => Timed(Left).Join(Right, KeyOf, KeyOf, Seconds(0), Seconds(1), Pair));
        Assert.Throws<ArgumentOutOfRangeException>(() => Timed(Left).Join(Timed(Right), KeyOf, KeyOf, Seconds(1), Seconds(0), Pair));
        Assert.Throws<ArgumentOutOfRangeException>(() => Timed(Left).Join(Timed(Right), KeyOf, KeyOf, default, TimeSpan.MaxValue, Pair));
    }
}
