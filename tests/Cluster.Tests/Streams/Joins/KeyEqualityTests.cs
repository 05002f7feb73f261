using Cluster.Streams;

namespace Cluster.Tests.Streams.Joins;

/// <summary>The events 0 and 1 have keys that are equal in .NET, and differ in each way that equal values can.</summary>
public sealed class KeyEqualityTests : JoinTestBase
{
    [Theory]
    [InlineData("table", "a0:1 a1:1")]
    [InlineData("interval", "a0:0 a0:1 a1:0 a1:1")]
    [InlineData("DistinctBy", "0")]
    [InlineData("KeyBy", "1 2")]
    [InlineData("Top per", "0")]
    [InlineData("Top by", "0")]
    [InlineData("GroupBy", "2")]
    [InlineData("CountByKey", "2")]
    public void EqualKeys_AreOneKey(string use, string expected)
    {
        Start(use switch
        {
            "table" => Left.Join(Left.AsTable(Mixed), Mixed, Pair),
            "interval" => Timed(Left).Join(Timed(Left), Mixed, Mixed, Seconds(-1), Seconds(1), Pair),
            "DistinctBy" => Left.DistinctBy(Mixed, Seconds(9)).Select(mark => $"{mark.Second}"),
            "KeyBy" => Left.KeyBy(Mixed).Process<int, string>((_, key) => key.Emit($"{++key.State}")),
            "Top per" => Left.Top(1, by: mark => -mark.Second, per: Mixed).Select(mark => $"{mark.Second}"),
            "GroupBy" => Left.GroupBy(Mixed).Select(g => $"{g.Count()}"),
            "CountByKey" => Left.Select(Mixed).CountByKey().Select(count => $"{count.Value}"),
            _ => Left.Top(1, by: mark => new { Key = Mixed(mark), Order = -mark.Second }).Select(mark => $"{mark.Second}"),
        });

        Add([new("a", 0), new("a", 1)], []);

        Assert.Equal((Mixed(Lefts[0]), expected), (Mixed(Lefts[1]), Results));
    }

    [Theory]
    [InlineData("GroupBy", "2")]
    [InlineData("CountByKey", "2")]
    [InlineData("Distinct", "Utc")]
    [InlineData("Join", "a0:0 a0:1 a1:0 a1:1")]
    public void EqualKeys_InAWindow_AreOneKey(string use, string expected)
    {
        var (marks, times) = (Timed(Left).TumblingWindow(Seconds(5)), Timed(Left).Select(TimeOf).TumblingWindow(Seconds(5)));
        Start(use switch
        {
            "GroupBy" => marks.GroupBy(Mixed).Select(g => $"{g.Count()}"),
            "CountByKey" => times.CountByKey().Select(count => $"{count.Value}"),
            "Distinct" => times.Distinct().Select(time => $"{time.Kind}"),
            _ => marks.Join(marks, Mixed, Mixed, Pair),
        });

        Add([new("a", 0), new("a", 1), new("a", 9)], []);

        Assert.Equal(expected, Results);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Times_OfTwoKindsInTwoEpochs_AreOneGroupWithAKind(bool isCount)
    {
        var counts = isCount
            ? Left.Select(TimeOf).CountByKey()
            : Left.GroupBy(TimeOf).Select(g => KeyValuePair.Create(g.Key, g.Count()));
        Start(counts.GroupBy(count => count.Key).Select(g => $"{g.Key.Kind} {g.Count()} {g.Sum(count => count.Value)}"));

        Add([new("a", 0)], []);
        Stream.Restart();
        Add([new("a", 1), new("a", 0)], []);

        Assert.Equal("Utc 1 3", Results);
    }

    [Fact]
    public void State_ThatWasStoredWithKinds_IsContinued_AlsoByANewBuild()
    {
        var counts = Left.Select(TimeOf).CountByKey();
        Start(counts.Select(count => $"{count.Value}"));
        Stream.ChangePieces(piece => piece with { IgnoresKinds = false }, SteppedStream.Output(counts.Select(count => $"{count.Value}")));
        Add([new("a", 1)], []);

        Assert.Null(Stream.Upgrade(SteppedStream.Output(counts.Select(count => $"{count.Key.Kind} {count.Value}"))));
        Add([new("a", 1)], []);

        Assert.Equal("Utc 2", Results);
    }

    [Fact]
    public void Key_WithItsOwnEquals_IsRefused()
    {
        var joined = Left.Join(Right.AsTable(row => (1, new Name(row.Key))), mark => (1, new Name(mark.Key)), Pair);

        Assert.Contains("its own Equals", Assert.Throws<ArgumentException>(() => Start(joined)).Message, StringComparison.Ordinal);
    }

    private static DateTime TimeOf(Mark mark) => Mixed(mark).Time;

    private static Values Mixed(Mark mark) => mark.Second == 0
        ? new(new(Noon.Ticks), (Noon, 1.0m), Noon, 0.0)
        : new(Noon, (new DateTime(Noon.Ticks, DateTimeKind.Local), 1.00m), new DateTimeOffset(Noon).ToOffset(TimeSpan.FromHours(2)), -0.0);

    private sealed record Values(DateTime Time, (DateTime? Time, decimal Price) Inner, DateTimeOffset Moment, double Zero);

    private sealed record Name(string? Text)
    {
        public bool Equals(Name? other) => string.Equals(Text, other?.Text, StringComparison.OrdinalIgnoreCase);

        public override int GetHashCode() => Text?.Length ?? 0;
    }
}
