using System.Globalization;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>An event of a simulated stream.</summary>
internal sealed record Sale(string Shop, int Money, DateTime Time);

/// <summary>A shop's total sales in a period.</summary>
internal sealed record Turnover(string Shop, DateTime Start, long Sales, long Money);

/// <summary>
/// Runs all kinds of operators over several inputs with out-of-order and late events. Compares the results with those of plain loops over
/// the events.
/// </summary>
internal static class StreamScenario
{
    private static readonly string[] Shops = ["Aarhus", "Brno", "Cork", "Delft", "Evora"];
    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Size = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(4);

    /// <exception cref="SimulationFailedException">A result is wrong, or the stream makes no progress.</exception>
    public static SeedSummary Run(World world, StreamRules rules, bool isFenced = true)
    {
        var inputs = Enumerable.Range(0, 1 + world.Random.Next(4)).Select(_ => Input(world.Random)).ToArray();
        var simulated = new SimulatedEvents { Refuses = result => result is int money && money % 7 == 0 };
        var plan = StreamCode.Write(Pipeline(simulated.Add(inputs)), out var assemblies);
        var simulation = new StreamSimulation(StreamCode.Read(plan, assemblies), simulated, world.Random.Next, rules, isFenced)
        {
            // Closely spaced faults interrupt recovery, and widely spaced faults hit committed state.
            StepsPerFault = world.Random.Pick([60, 1_000, 2_000]),
            InjectsFaultAtEnd = world.Random.Next(4) == 0,
        };
        var views = 0;
        try
        {
            simulation.Run(
                troubles: world.Random.Next(5), () => views += world.Random.Next(60) == 0 && CheckView(simulation, inputs) ? 1 : 0);
        }
        catch (InvalidOperationException e)
        {
            throw new SimulationFailedException($"The stream failed: {e.Message}", e);
        }

        var (all, record) = (inputs, simulation.Record);
        inputs = Array.ConvertAll(all, Good);
        var sales = inputs.SelectMany(OnTime).ToList();
        var (sessions, lateForSessions) = Sessions(inputs);
        var counted = inputs.SelectMany(input => input).ToList();
        Compare("windows", Windows(sales.Where(sale => sale.IsOnTime).Select(sale => sale.Sale)), simulated.ResultsOf<Turnover>(0));
        Compare(
            "windows of windows",
            WindowsOfWindows(sales.Where(sale => sale.IsOnTime).Select(sale => sale.Sale)),
            simulated.ResultsOf<Turnover>(1));
        Compare("late events", sales.Where(sale => !sale.IsOnTime).Select(sale => sale.Sale), simulated.ResultsOf<Sale>(2));
        Compare(
            "sums without end",
            inputs.SelectMany(input => input).GroupBy(sale => sale.Shop).Select(shop => Sum(shop, default)),
            simulated.ResultsOf<Turnover>(3));
        Compare("sessions", sessions, simulated.ResultsOf<Turnover>(4));
        Compare("late for sessions", lateForSessions, simulated.ResultsOf<Sale>(5));
        Compare("shops by their number of sales", ByNumber(counted), simulated.ResultsOf<Turnover>(6));
        Compare("distinct", Windows(Distinct(inputs)), simulated.ResultsOf<Turnover>(7));
        Compare("results that the sink takes", counted.Select(sale => sale.Money).Where(money => money % 7 != 0),
            simulated.ResultsOf<int>(8));

        var broken = all.SelectMany(input => input).Where(sale => IsKept(sale) && IsBroken(sale))
            .Select(sale => JsonSerializer.Serialize(sale)).ToList();
        var refused = counted.Where(sale => sale.Money % 7 == 0).Select(sale => $"{sale.Money}").ToList();
        Compare("dead letters", broken.Concat(refused), [.. simulated.ResultsOf<DeadLetter>(9).Select(letter => letter.Event)]);

        // Each event that was read is in the sums, or is counted as filtered or set aside.
        var accounted = simulated.ResultsOf<Turnover>(3).Sum(shop => shop.Sales)
            + record.Counts.Filtered + record.Counts.SetAside - refused.Count;
        Compare("events", [record.Events, record.Events], [all.Sum(input => input.Length), accounted]);
        var late = sales.Count(sale => !sale.IsOnTime) + lateForSessions.Count;
        Compare("late events, and those by idleness", [late, 0], [record.Late, record.Counts.LateByIdleness]);
        return new SeedSummary().With("views", views).With("deaths", simulation.Deaths).With("epochs", simulation.Record.Epoch)
            .With("recoveries", simulation.Recoveries).With("late", sales.Count(sale => !sale.IsOnTime));
    }

    /// <summary>Checks that the view reflects exactly the committed events. Returns false if it cannot be read now.</summary>
    private static bool CheckView(StreamSimulation simulation, Sale[][] inputs)
    {
        if (simulation.ReadView(0) is not var (record, rows))
            return false;

        var committed = inputs.SelectMany(
            (input, i) => input.Take(int.Parse(record.Parts.GetValueOrDefault($"0:{i}")?.Position ?? "0", CultureInfo.InvariantCulture)));
        Compare("view", Good(committed).GroupBy(sale => sale.Shop).Select(shop => Sum(shop, default)), ViewFormat<Turnover>.Read(rows));
        return true;
    }

    private static IEnumerable<Node> Pipeline(EventStream<Sale> events)
    {
        var sales = events.Where(sale => IsKept(sale));
        var timed = sales.WithTime(sale => sale.Time, Lateness);
        var windows = timed.TumblingWindow(Size);
        var byShop = windows.GroupBy(sale => sale.Shop).Select(g => new Turnover(g.Key, g.Start, g.Count(), g.Sum(sale => sale.Money)));
        var all = byShop.TumblingWindow(3 * Size).GroupBy(turnover => "all")
            .Select(g => new Turnover(g.Key, g.Start, g.Sum(turnover => turnover.Sales), g.Sum(turnover => turnover.Money)));
        var forever = sales.GroupBy(sale => sale.Shop).Select(g => new Turnover(g.Key, default, g.Count(), g.Sum(sale => sale.Money)));
        var sessions = timed.SessionWindow(Gap).GroupBy(sale => sale.Shop)
            .Select(g => new Turnover(g.Key, g.Start, g.Count(), g.Sum(sale => sale.Money)));
        var byNumber = forever.Where(shop => shop.Sales % 3 > 0).GroupBy(shop => shop.Sales % 4)
            .Select(g => new Turnover($"{g.Key}", default, g.Count(), g.Max(shop => shop.Money)));

        // This branch has its own event time, one day later, with enough allowed lateness for every event.
        var distinct = sales.WithTime(sale => sale.Time.AddDays(1), TimeSpan.FromMinutes(1), Idleness.Never).Select(sale => sale.Shop)
            .TumblingWindow(3 * Size).Distinct().TumblingWindow(Size).GroupBy(shop => shop)
            .Select(g => new Turnover(g.Key, g.Start, g.Count(), 0));
        return
        [
            Output(byShop), Output(all), Output(windows.Late()), Output(forever), Output(sessions), Output(timed.SessionWindow(Gap).Late()),
            Output(byNumber), Output(distinct),
            Output(sales.Select(sale => IsBroken(sale) ? throw new FormatException("Broken.") : sale.Money)),
            EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new NodeParts([], [])),
            ViewNode<Turnover>.Of(forever.Node, new ViewSettings("sums", false), null),
        ];
    }

    private static bool IsKept(Sale sale) => sale.Money % 10 != 0;

    private static bool IsBroken(Sale sale) => sale.Money % 10 == 1;

    private static Sale[] Good(IEnumerable<Sale> input) => [.. input.Where(sale => IsKept(sale) && !IsBroken(sale))];

    private static Node Output<T>(EventStream<T> results) => results.OutputOf(new SimulatedSink<T>());

    public static Sale[] Input(SeededRandom random)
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

    /// <summary>An event is on time if its input's watermark has not reached the end of its window.</summary>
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

    private static IEnumerable<Turnover> ByNumber(IEnumerable<Sale> sales) =>
        sales.GroupBy(sale => sale.Shop).Select(shop => Sum(shop, default))
            .Where(shop => shop.Sales % 3 > 0).GroupBy(shop => shop.Sales % 4)
            .Select(g => new Turnover($"{g.Key}", default, g.Count(), g.Max(shop => shop.Money)));

    private static IEnumerable<Sale> Distinct(Sale[][] inputs) => inputs.SelectMany(input => input)
        .GroupBy(sale => (sale.Shop, StartOf(sale.Time, 3 * Size)))
        .Select(same => new Sale(same.Key.Shop, 0, same.Min(sale => sale.Time).AddDays(1)));

    /// <summary>An event older than its input's watermark counts if it falls in an open session, or its own would still be open.</summary>
    private static (List<Turnover> Sessions, List<Sale> Late) Sessions(Sale[][] inputs)
    {
        var (sessions, late) = (new List<List<Sale>>(), new List<Sale>());
        var arrivals = inputs.SelectMany(
            input => input.Select((sale, i) => (Sale: sale, Clock: input[..(i + 1)].Max(one => one.Time) - Lateness)));
        foreach (var (sale, clock) in arrivals.Select(one => (one.Sale, Clock: Later(one.Clock, one.Sale.Time)))
            .OrderBy(one => (one.Clock, one.Sale.Time)))
        {
            var isRecent = sale.Time + Gap > clock;
            var open = sessions.FindAll(session => session[0].Shop == sale.Shop && session.Max(one => one.Time) + Gap > clock
                && session.Exists(one => isRecent ? one.Time < sale.Time + Gap : one.Time <= sale.Time));
            if (open.Count == 0 && !isRecent)
            {
                late.Add(sale);
                continue;
            }

            sessions.RemoveAll(open.Contains);
            sessions.Add([sale, .. open.SelectMany(session => session)]);
        }

        return (sessions.ConvertAll(session => Sum(session, session.Min(sale => sale.Time))), late);
    }

    private static Turnover Sum(IEnumerable<Sale> sales, DateTime start) =>
        new(sales.First().Shop, start, sales.Count(), sales.Sum(sale => sale.Money));

    private static DateTime StartOf(DateTime time, TimeSpan size) => new(time.Ticks - (time.Ticks % size.Ticks), time.Kind);

    private static DateTime Later(DateTime one, DateTime other) => one > other ? one : other;

    public static void Compare<T>(string what, IEnumerable<T> expected, IReadOnlyList<T> results)
    {
        var missing = expected.Select(item => $"{item}").Order().ToList();
        var found = results.Select(item => $"{item}").Order().ToList();
        if (!missing.SequenceEqual(found))
        {
            var lost = missing.ToList();
            lost.RemoveAll(found.Remove);
            throw new SimulationFailedException(
                $"{what}: {missing.Count} results are right and {results.Count} came. Missing: {string.Join("; ", lost.Take(3))}. "
                + $"Too many: {string.Join("; ", found.Take(3))}.");
        }
    }
}
