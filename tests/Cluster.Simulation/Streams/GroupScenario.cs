using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>
/// Runs top-N queries and expiring groups over out-of-order sales and refunds. Compares the views at committed epochs, and the sinks at the
/// end, with LINQ results for the committed events and watermark.
/// </summary>
internal static class GroupScenario
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const long Lateness = 20 * Second;
    private const long Life = 16 * Second;
    private const long Window = 40 * Second;

    private static readonly Query[] Queries =
    [
        new(
            "top shops",
            sales => Totals(sales.GroupBy(sale => sale.Shop)).Top(3, shop => (shop.Money, shop.Shop), (shop, rank) => $"{rank} {shop}"),
            (sales, _) => Top(Totals(sales), 3)),
        new(
            "top of equal rows that change their partitions",
            sales => sales.Select(sale => sale.Shop).CountByKey().Select(shop => shop.Value % 6).Top(3, count => count, count => count % 2)
                .Select(count => $"{count}"),
            (sales, _) => Totals(sales).Select(shop => shop.Sales % 6).GroupBy(count => count % 2)
                .SelectMany(counts => counts.OrderDescending().Take(3)).Select(count => $"{count}")),
        new(
            "sums of top sales",
            sales => Totals(sales.Top(2, sale => sale.Money, sale => sale.Shop).GroupBy(sale => sale.Shop)).Select(shop => $"{shop}"),
            (sales, _) => Totals(sales.GroupBy(sale => sale.Shop).SelectMany(shop => shop.OrderByDescending(sale => sale.Money).Take(2)))
                .Select(shop => $"{shop}")),
        new(
            "top sales of windows",
            sales => sales.TumblingWindow(new(Window)).Top(2, sale => sale.Money, (sale, _, start) => $"{start.Ticks} {sale.Money}"),
            (sales, watermark) => Windows(sales, watermark)
                .SelectMany(window => window.OrderByDescending(sale => sale.Money).Take(2).Select(sale => $"{window.Key} {sale.Money}"))),
        new(
            "top shops of windows",
            sales => sales.TumblingWindow(new(Window)).GroupBy(sale => sale.Shop)
                .Select(g => new Total(g.Key, g.Count(), g.Sum(sale => sale.Money), g.Max(sale => sale.Money)))
                .Top(2, shop => (shop.Money, shop.Shop), (shop, rank) => $"{rank} {shop}"),
            (sales, watermark) => Windows(sales, watermark).SelectMany(window => Top(Totals(window), 2))),
        new(
            "expiring counts",
            sales => sales.Select(sale => sale.Shop).CountByKey(new TimeSpan(Life)).Select(shop => $"{shop}"),
            (sales, watermark) => Totals(Unexpired(sales, watermark)).Select(shop => $"[{shop.Shop}, {shop.Sales}]")),
        new(
            "top of expiring shops",
            sales => Totals(sales.GroupBy(sale => sale.Shop).ExpireAfter(new(Life)))
                .Top(5, shop => (shop.Money, shop.Shop), (shop, rank) => $"{rank} {shop}"),
            (sales, watermark) => Top(Totals(Unexpired(sales, watermark)), 5)),
    ];

    /// <exception cref="SimulationFailedException">A result is wrong, or the stream makes no progress.</exception>
    public static SeedSummary Run(World world, StreamRules rules)
    {
        var inputs = Enumerable.Range(0, 1 + world.Random.Next(3)).Select(_ => Input(world.Random)).ToArray();

        // Events come a few at a time, so that they spread over many epochs.
        var arrived = Array.ConvertAll(inputs, input => input.ToList());
        var events = new SimulatedEvents();
        var timed = events.Add<Trade>(arrived).WithTime(sale => new DateTime(sale.Time), new TimeSpan(Lateness), Idleness.Never);
        Array.ForEach(arrived, input => input.Clear());
        Query[] queries = [.. Queries.OrderBy(_ => world.Random.NextUInt64()).Take(2)];
        var outputs = queries.Select(query => query.Stream(timed)).SelectMany((rows, i) => new Node[]
        {
            rows.OutputOf(new SimulatedSink<string>()), ViewNode<string>.Of(rows.Node, new ViewSettings($"view{i}", false), null),
        });
        var code = StreamCode.Read(StreamCode.Write(outputs, out var assemblies), assemblies);
        var simulation = new StreamSimulation(code, events, world.Random.Next, rules)
        {
            StepsPerFault = 400,
        };
        var views = 0;
        try
        {
            simulation.Run(troubles: world.Random.Next(20), () =>
            {
                var input = world.Random.Next(25);
                if (input < inputs.Length)
                    arrived[input].AddRange(inputs[input].Skip(arrived[input].Count).Take(1));

                var view = world.Random.Next(80);
                if (view < queries.Length && simulation.ReadView(view) is var (record, rows))
                {
                    Check(queries[view], inputs, record, ViewFormat<string>.Read(rows));
                    views++;
                }
            });
        }
        catch (InvalidOperationException e)
        {
            throw new SimulationFailedException($"The stream failed: {e.Message}", e);
        }

        foreach (var (output, query) in queries.Index())
            Check(query, inputs, simulation.Record with { Watermark = long.MaxValue }, events.ResultsOf<string>(output));

        return new SeedSummary().With("views", views).With("deaths", simulation.Deaths).With("epochs", simulation.Record.Epoch);
    }

    private static void Check(Query query, Trade[][] inputs, StreamRecord record, IEnumerable<string> rows)
    {
        var committed = inputs.SelectMany(
            (input, i) => input.Take(int.Parse(record.Parts.GetValueOrDefault($"0:{i}")?.Position ?? "0", CultureInfo.InvariantCulture)));
        var expected = string.Join("; ", query.Expected(committed, record.Watermark).Order(StringComparer.Ordinal));
        var found = string.Join("; ", rows.Order(StringComparer.Ordinal));
        if (expected != found)
            throw new SimulationFailedException($"{query.Name}, epoch {record.Epoch}: expected [{expected}], found [{found}].");
    }

    private static Trade[] Input(SeededRandom random)
    {
        var (now, clock, sales) = (new DateTime(2024, 5, 1).Ticks, 0L, new Trade[20 + random.Next(70)]);
        for (var i = 0; i < sales.Length; i++)
        {
            now += random.Next(12) * Second / 2;
            var time = now - (random.Next(random.Next(8) == 0 ? 80 : 10) * Second);
            clock = Math.Max(clock, time - Lateness);
            sales[i] = new Trade(random.Next(9), random.Next(20) - 10, time, clock);
        }

        return sales;
    }

    private static EventStream<Total> Totals(GroupedStream<int, Trade> shops) =>
        shops.Select(g => new Total(g.Key, g.Count(), g.Sum(sale => sale.Money), g.Max(sale => sale.Money)));

    private static IEnumerable<Total> Totals(IEnumerable<Trade> sales) =>
        sales.GroupBy(sale => sale.Shop).Select(g => new Total(g.Key, g.Count(), g.Sum(sale => sale.Money), g.Max(sale => sale.Money)));

    private static IEnumerable<string> Top(IEnumerable<Total> shops, int count) =>
        shops.OrderByDescending(shop => (shop.Money, shop.Shop)).Take(count).Select((shop, i) => $"{i + 1} {shop}");

    private static IEnumerable<IGrouping<long, Trade>> Windows(IEnumerable<Trade> sales, long watermark) =>
        from sale in sales
        let start = sale.Time / Window * Window
        where start + Window > sale.Clock && start + Window <= watermark
        group sale by start;

    /// <summary>Each shop's sales since its last expiry: a long enough gap that the watermark has passed.</summary>
    private static IEnumerable<Trade> Unexpired(IEnumerable<Trade> sales, long watermark) =>
        from sale in sales
        group sale by sale.Shop into shop
        let times = shop.Select(sale => Math.Max(sale.Time, sale.Clock)).ToList()
        let expired = times.Select(time => (time / Second * Second) + Second + Life)
            .Where(due => due <= watermark && !times.Exists(time => time >= due - Life && time < due)).DefaultIfEmpty().Max()
        from sale in shop
        where Math.Max(sale.Time, sale.Clock) >= expired
        select sale;

    /// <summary>A sale or a refund. Clock is its input's watermark after this event.</summary>
    private sealed record Trade(int Shop, long Money, long Time, long Clock);

    private sealed record Total(int Shop, long Sales, long Money, long Highest);

    private sealed record Query(
        string Name, Func<EventStream<Trade>, EventStream<string>> Stream, Func<IEnumerable<Trade>, long, IEnumerable<string>> Expected);
}
