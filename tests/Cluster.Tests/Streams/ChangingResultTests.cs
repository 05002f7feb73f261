using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Testing;
using static Cluster.Tests.Streams.SteppedStream;

namespace Cluster.Tests.Streams;

/// <summary>Running groups retract their earlier results.</summary>
public sealed class ChangingResultTests
{
    private const int Seeds = 12;
    private readonly SimulatedEvents _events = new();
    private readonly List<string> _shops = [];

    [Fact]
    public void Group_OfRunningGroups_HasTheAggregatesOfTheirLastValues()
    {
        var sales = Enumerable.Range(0, 90).Select(i => new Purchase($"shop {i % 7}", (i * 37 % 100) - 40.25m)).ToList();
        var totals = sales.GroupBy(sale => sale.Shop).Select(shop => new Takings(shop.Key, shop.Sum(sale => sale.Price))).ToList();

        var results = PipelineTest.Run(
            (EventStream<Purchase> all) => all.GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Sum(sale => sale.Price)))
                .GroupBy(_ => 0).Select(
                    g => (g.Count(), g.Sum(t => t.Total), g.Sum(t => (double)t.Total), g.Min(t => t.Total), g.Max(t => (long)t.Total))),
            sales,
            Seeds);

        var sum = totals.Sum(shop => shop.Total);
        Assert.Equal([(7, sum, (double)sum, totals.Min(shop => shop.Total), totals.Max(shop => (long)shop.Total))], results);
    }

    [Fact]
    public void Where_AfterARunningGroup_LeavesNoStaleRow() => Assert.Equal(
        ["once"],
        PipelineTest.Run(
            (EventStream<string> words) => words.CountByKey().Where(word => word.Value < 30).Select(word => word.Key),
            ["once", .. Enumerable.Repeat("often", 60)],
            Seeds));

    [Fact]
    public void Groups_ThatLostAllTheirItems_LeaveTheSinkAndTheState()
    {
        var stream = new SteppedStream(_events, Output(_events.Add(_shops).CountByKey().Select(shop => shop.Value).CountByKey()));

        for (var sale = 0; sale < 500; sale++)
        {
            _shops.Add("a");
            stream.Run(1);
        }

        Assert.Equal([KeyValuePair.Create(500L, 1L)], _events.ResultsOf<KeyValuePair<long, long>>(0));
        Assert.InRange(stream.Report.Stages[2].Entries, 1, 250);
    }

    [Fact]
    public async Task Groups_WhoseStateCannotBeRead_FailWithTheCause()
    {
        var stream = new SteppedStream(_events, Output(_events.Add(["a"]).CountByKey()));
        stream.Run();
        await stream.DeleteAsync([.. stream.Record.Documents]);

        stream.Restart();

        Assert.Throws<KeyNotFoundException>(() => stream.Run());
    }

    [Fact]
    public void NewBuild_WithAnotherFilterBetweenTheGroups_RebuildsTheLaterOne()
    {
        var counts = _events.Add(_shops).CountByKey();
        var stream = new SteppedStream(_events, Output(Sales(counts)));
        _shops.AddRange(["a", "b", "b", "c", "c"]);
        stream.Run();

        stream.Restart(record => record with { IsRebuilt = false }, Output(Sales(counts.Where(shop => shop.Key != "b"))));
        _shops.AddRange(["b", "a"]);
        stream.Run();
        stream.Restart();
        _shops.Add("c");
        stream.Run();

        Assert.Equal([(2, 2), (3, 3)], _events.ResultsOf<(long, long)>(0));

        static EventStream<(long, long)> Sales(EventStream<KeyValuePair<string, long>> shops) =>
            shops.GroupBy(shop => shop.Value).Select(g => (g.Key, g.Sum(shop => shop.Value)));
    }

    [Fact]
    public void Changes_ThatCannotBeFollowed_AreRefusedAtTheStart()
    {
        var shops = _events.Add(_shops);
        var (counts, file) = (shops.CountByKey().Select(shop => shop.Value), new JsonOutput<long>("/out.json"));

        Assert.Contains("JsonOutput /out.json can only append", Refusal(counts.GroupBy(_ => 0).Select(g => g.Sum(count => count))));
        Assert.Contains("count each change", Refusal(counts.Concat(shops.Select(_ => 1L)).GroupBy(_ => 0).Select(g => g.Count())));
        Assert.Contains(
            "count each change", Refusal(counts.WithTime(_ => DateTime.UnixEpoch).TumblingWindow(TimeSpan.FromDays(1)).Distinct()));
        Assert.Null(Refusal(counts.Where(count => count > 100)));
        Assert.Null(Refusal(counts.GroupBy(_ => 0).Select(g => g.Max(count => count))));

        string? Refusal(EventStream<long> results) => Record.Exception(() => StreamCode.Write([results.OutputOf(file)], out _))?.Message;
    }
}
