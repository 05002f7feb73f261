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
    public void EqualKeys_AreOneKey(string use, string expected)
    {
        Start(use switch
        {
            "table" => Left.Join(Left.AsTable(Mixed), Mixed, Pair),
            "interval" => Timed(Left).Join(Timed(Left), Mixed, Mixed, Seconds(-1), Seconds(1), Pair),
            "DistinctBy" => Left.DistinctBy(Mixed, Seconds(9)).Select(mark => $"{mark.Second}"),
            "KeyBy" => Left.KeyBy(Mixed).Process<int, string>((_, key) => key.Emit($"{++key.State}")),
            "Top per" => Left.Top(1, by: mark => -mark.Second, per: Mixed).Select(mark => $"{mark.Second}"),
            _ => Left.Top(1, by: mark => new { Key = Mixed(mark), Order = -mark.Second }).Select(mark => $"{mark.Second}"),
        });

        Add([new("a", 0), new("a", 1)], []);

        Assert.Equal((Mixed(Lefts[0]), expected), (Mixed(Lefts[1]), Results));
    }

    [Fact]
    public void Key_WithItsOwnEquals_IsRefused()
    {
        var joined = Left.Join(Right.AsTable(row => (1, new Name(row.Key))), mark => (1, new Name(mark.Key)), Pair);

        Assert.Contains("its own Equals", Assert.Throws<ArgumentException>(() => Start(joined)).Message, StringComparison.Ordinal);
    }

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
