using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Tests.Streams.Joins;

public sealed class JoinUpgradeTests : JoinTestBase
{
    private const string Join = "Join of Mark with a table of Mark";
    private const string Source = "source SimulatedSource";

    private EventStream<string> ByKey => Left.Join(Right.AsTable(KeyOf), KeyOf, Pair);

    private EventStream<string> BySecond => Left.Join(Right.AsTable(row => row.Second), mark => mark.Second, Pair);

    [Fact]
    public void IntervalJoin_IsKeptWithAnotherSelector_ButNotWithOtherBounds()
    {
        var before = Timed(Left).Join(Timed(Right), KeyOf, KeyOf, Seconds(0), Seconds(5), Pair);
        var next = Timed(Left).LeftJoin(Timed(Right), KeyOf, KeyOf, Seconds(0), Seconds(5), (left, right) => $"new-{Pair(left, right)}");
        Assert.Single(Dropped(before, Timed(Left).Join(Timed(Right), KeyOf, KeyOf, Seconds(0), Seconds(6), Pair)));
        Assert.Empty(Dropped(before, next));
        Start(before);
        Add([new("a", 1)], []);

        Stream.Restart(null, SteppedStream.Output(next));
        Add([], [new("a", 2)]);

        Assert.Equal("new-a1:2", Results);
    }

    [Fact]
    public void Table_WithOtherEvents_IsKept() =>
        Assert.Empty(Dropped(ByKey, Left.Select(KeyOf).LeftJoin(Right.AsTable(KeyOf), key => key, (key, _) => $"{key}")));

    [Fact]
    public void Table_WithAnotherKeySourceOrJoin_IsReadAgain()
    {
        Assert.Equal([Join, Source], Dropped(ByKey, BySecond));
        Assert.Equal([Join, Source], Dropped(ByKey, Left.Join(Events.Add<Mark>().AsTable(KeyOf), KeyOf, Pair)));
        Assert.Equal([Join, Source], Dropped(ByKey, ByKey.Concat(BySecond)));
    }

    [Fact]
    public void NewTable_OfASourceThatOthersRead_NeedsConsent()
    {
        var copy = Right.Select(row => $"{row}");

        Assert.Equal([$"the rows already read from {Source}, for the {Join}"], Dropped(copy, copy.Concat(ByKey)));
    }

    private static string[] Dropped(EventStream<string> before, EventStream<string> next) =>
        [.. new PlanChange(PlanOf(before), PlanOf(next)).Dropped.Select(piece => piece.Title).Order(StringComparer.Ordinal)];

    private static StreamPlan PlanOf(EventStream<string> results) => new("joins", "", null)
    {
        Pieces = StreamPieces.Of(StreamCode.Read(StreamCode.Write([SteppedStream.Output(results)], out var assemblies), assemblies)),
    };
}
