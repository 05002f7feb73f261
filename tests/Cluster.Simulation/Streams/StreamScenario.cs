using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>An event of a simulated stream.</summary>
internal sealed record Sale(string Shop, int Money, DateTime Time);

/// <summary>What a shop sold in some time.</summary>
internal sealed record Turnover(string Shop, DateTime Start, long Sales, long Money);

/// <summary>
/// A stream with all kinds of operators over several inputs whose events are out of order and now and then too late. Its results are compared with what plain loops over the events give.
/// </summary>
internal static class StreamScenario
{
    private static readonly string[] Shops = ["Aarhus", "Brno", "Cork", "Delft", "Evora"];
    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Size = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(4);

    /// <exception cref="SimulationFailedException">A result is wrong, or the stream does not get on.</exception>
    public static SeedSummary Run(World world, StreamRules rules, bool isFenced = true)
    {
        var inputs = Enumerable.Range(0, 1 + world.Random.Next(4)).Select(_ => Input(world.Random)).ToArray();
        var simulated = new SimulatedEvents();
        var plan = StreamCode.Write(Pipeline(simulated.Add(inputs)), out var assemblies);
        var simulation = new StreamSimulation(StreamCode.Read(plan, assemblies), simulated, world.Random.Next, rules, isFenced);
        var views = 0;
        try
        {
            simulation.Run(troubles: world.Random.Next(10), () => views += world.Random.Next(60) == 0 && CheckView(simulation, inputs) ? 1 : 0);
        }
        catch (InvalidOperationException e)
        {
            throw new SimulationFailedException(e.Message);
        }

        var sales = inputs.SelectMany(OnTime).ToList();
        Compare("windows", Windows(sales.Where(sale => sale.IsOnTime).Select(sale => sale.Sale)), simulated.ResultsOf<Turnover>(0));
        Compare("windows of windows", WindowsOfWindows(sales.Where(sale => sale.IsOnTime).Select(sale => sale.Sale)), simulated.ResultsOf<Turnover>(1));
        Compare("late events", sales.Where(sale => !sale.IsOnTime).Select(sale => sale.Sale), simulated.ResultsOf<Sale>(2));
        Compare("sums without end", inputs.SelectMany(input => input).GroupBy(sale => sale.Shop).Select(shop => Sum(shop, default)), simulated.ResultsOf<Turnover>(3));
        Compare("sessions", Sessions(inputs), simulated.ResultsOf<Turnover>(4));
        return new SeedSummary().With("views", views).With("deaths", simulation.Deaths).With("epochs", simulation.Record.Epoch).With("late", sales.Count(sale => !sale.IsOnTime));
    }

    /// <summary>A view has the events up to the committed positions, and no others. False when it cannot be read now.</summary>
    private static bool CheckView(StreamSimulation simulation, Sale[][] inputs)
    {
        if (simulation.ReadView(0) is not var (record, rows))
        {
            return false;
        }

        var committed = inputs.SelectMany((input, i) => input.Take(int.Parse(record.Parts.GetValueOrDefault($"0:{i}")?.Position ?? "0", CultureInfo.InvariantCulture)));
        Compare("view", committed.GroupBy(sale => sale.Shop).Select(shop => Sum(shop, default)), ViewFormat<Turnover>.Read(rows));
        return true;
    }

    private static IEnumerable<Node> Pipeline(EventStream<Sale> sales)
    {
        var timed = sales.WithTime(sale => sale.Time, Lateness);
        var windows = timed.TumblingWindow(Size);
        var byShop = windows.GroupBy(sale => sale.Shop).Select(g => new Turnover(g.Key, g.Start, g.Count(), g.Sum(sale => sale.Money)));
        var all = byShop.TumblingWindow(3 * Size).GroupBy(turnover => "all")
            .Select(g => new Turnover(g.Key, g.Start, g.Sum(turnover => turnover.Sales), g.Sum(turnover => turnover.Money)));
        var forever = sales.GroupBy(sale => sale.Shop).Select(g => new Turnover(g.Key, default, g.Count(), g.Sum(sale => sale.Money)));
        var sessions = timed.SessionWindow(Gap).GroupBy(sale => sale.Shop).Select(g => new Turnover(g.Key, g.Start, g.Count(), g.Sum(sale => sale.Money)));
        return [Output(byShop), Output(all), Output(windows.Late()), Output(forever), Output(sessions), ViewNode<Turnover>.Of(forever.Node, new ViewSettings("sums", false), null)];
    }

    private static Node Output<T>(EventStream<T> results) => results.OutputOf(new SimulatedSink<T>());

    private static Sale[] Input(SeededRandom random)
    {
        var time = new DateTime(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
        var sales = new Sale[random.Next(60)];
        for (var i = 0; i < sales.Length; i++)
        {
            time = time.AddMilliseconds(random.Next(1500));
            sales[i] = new Sale(random.Pick(Shops), random.Next(1000), time.AddSeconds(-random.Next(random.Next(8) == 0 ? 40 : 5)));
        }

        return sales;
    }

    /// <summary>An event is on time if its window has not ended by the time of its own input.</summary>
    private static IEnumerable<(Sale Sale, bool IsOnTime)> OnTime(IEnumerable<Sale> input)
    {
        var clock = DateTime.MinValue;
        foreach (var sale in input)
        {
            clock = Later(clock, sale.Time - Lateness);
            yield return (sale, StartOf(sale.Time, Size) + Size > clock);
        }
    }

    private static IEnumerable<Turnover> Windows(IEnumerable<Sale> sales) =>
        sales.GroupBy(sale => (sale.Shop, Start: StartOf(sale.Time, Size))).Select(group => Sum(group, group.Key.Start));

    private static IEnumerable<Turnover> WindowsOfWindows(IEnumerable<Sale> sales) =>
        sales.GroupBy(sale => StartOf(sale.Time, 3 * Size)).Select(group => Sum(group, group.Key) with { Shop = "all" });

    private static IEnumerable<Turnover> Sessions(IEnumerable<IEnumerable<Sale>> inputs)
    {
        var onTime = new List<Sale>();
        foreach (var input in inputs)
        {
            var clock = DateTime.MinValue;
            foreach (var sale in input)
            {
                clock = Later(clock, sale.Time - Lateness);
                onTime.AddRange(sale.Time >= clock ? [sale] : []);
            }
        }

        foreach (var shop in onTime.GroupBy(sale => sale.Shop))
        {
            var session = new List<Sale>();
            foreach (var sale in shop.OrderBy(sale => sale.Time))
            {
                if (session.Count > 0 && sale.Time >= session[^1].Time + Gap)
                {
                    yield return Sum(session, session[0].Time);
                    session.Clear();
                }

                session.Add(sale);
            }

            yield return Sum(session, session[0].Time);
        }
    }

    private static Turnover Sum(IEnumerable<Sale> sales, DateTime start) => new(sales.First().Shop, start, sales.Count(), sales.Sum(sale => sale.Money));

    private static DateTime StartOf(DateTime time, TimeSpan size) => new(time.Ticks - (time.Ticks % size.Ticks), time.Kind);

    private static DateTime Later(DateTime one, DateTime other) => one > other ? one : other;

    private static void Compare<T>(string what, IEnumerable<T> expected, IReadOnlyList<T> results)
    {
        var missing = expected.Select(item => $"{item}").Order().ToList();
        var found = results.Select(item => $"{item}").Order().ToList();
        if (!missing.SequenceEqual(found))
        {
            var lost = missing.ToList();
            lost.RemoveAll(found.Remove);
            throw new SimulationFailedException(
                $"{what}: {missing.Count} results are right and {results.Count} came. Missing: {string.Join("; ", lost.Take(3))}. Too many: {string.Join("; ", found.Take(3))}.");
        }
    }
}
