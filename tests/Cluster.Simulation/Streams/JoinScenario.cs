using Cluster.Data.Pipelines;
using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>All kinds of joins over inputs with ties, duplicates, null keys and late events, compared with nested loops.</summary>
internal static class JoinScenario
{
    private static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly string?[] Keys = ["a", "b", "c", "d", "e", null];
    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(2);

    /// <exception cref="SimulationFailedException">A result is wrong, or the stream does not get on.</exception>
    public static SeedSummary Run(World world, StreamRules rules)
    {
        var random = world.Random;
        Item[][] orders = [Input(random), Input(random)], payments = [Input(random), Input(random)];
        var (prices, changes, stock) = (OnTime(Input(random)).ToList(), Changes(random), Changes(random));
        var from = TimeSpan.FromSeconds(random.Next(9) - 5);
        var to = from + TimeSpan.FromSeconds(random.Next(6));

        var (simulated, newPrices, newChanges) = (new SimulatedEvents(), prices.ToList(), changes.ToList());
        var outputs = Pipeline(
            Timed(simulated.Add(orders)), Timed(simulated.Add(payments)), Timed(simulated.Add<Item>(newPrices)),
            simulated.Add<RowChange<Item>>(newChanges), simulated.Add<RowChange<Item>>(stock), from, to);
        var code = StreamCode.Read(StreamCode.Write(outputs, out var assemblies), assemblies);
        var simulation = new StreamSimulation(code, simulated, random.Next, rules);

        // The tables with a history change while the stream runs.
        newPrices.Clear();
        newChanges.Clear();
        try
        {
            simulation.Run(random.Next(10), () =>
            {
                newPrices.AddRange([.. prices.Skip(newPrices.Count).Take(random.Next(40) == 0 ? 1 : 0)]);
                newChanges.AddRange([.. changes.Skip(newChanges.Count).Take(random.Next(40) == 0 ? 1 : 0)]);
            });
        }
        catch (InvalidOperationException e)
        {
            throw new SimulationFailedException(e.Message);
        }

        List<Item> all = [.. orders[0], .. orders[1]], left = [.. orders.SelectMany(OnTime)], right = [.. payments.SelectMany(OnTime)];
        var pairs = LeftJoin(left, order => right.Where(other => other.Time >= order.Time + from && other.Time <= order.Time + to));
        var counts = stock.Where(change => change.After is not null).GroupBy(change => change.After!.Key)
            .Select(g => new Item(g.Key, g.Count(), default));
        Compare("interval join", pairs, simulated.ResultsOf<Pair>(0));
        Compare("as of upserts", LeftJoin(left, PriceOf), simulated.ResultsOf<Pair>(1));
        Compare("as of changes", LeftJoin(left, order => Replay(changes, order.Time)), simulated.ResultsOf<Pair>(2));
        Compare("latest", LeftJoin(all, _ => Replay(stock, DateTime.MaxValue)), simulated.ResultsOf<Pair>(3));
        Compare("running groups", LeftJoin(all, _ => counts), simulated.ResultsOf<Pair>(4));
        Compare("pairs in windows", [pairs.Count], [simulated.ResultsOf<long>(5).Sum()]);
        Compare("late", [orders.Concat(payments).Sum(part => part.Length - OnTime(part).Count())], [simulation.Record.Late]);
        return new SeedSummary().With("deaths", simulation.Deaths).With("pairs", pairs.Count(pair => pair.Right is not null));

        IEnumerable<Item> PriceOf(Item order) => prices.Where(price => price.Key == order.Key && price.Time <= order.Time)
            .OrderBy(price => price.Time).TakeLast(1).Where(price => price.Value > 0);
    }

    private static Node[] Pipeline(
        EventStream<Item> orders, EventStream<Item> payments, EventStream<Item> prices, EventStream<RowChange<Item>> changes,
        EventStream<RowChange<Item>> stock, TimeSpan from, TimeSpan to)
    {
        var pairs = orders.LeftJoin(payments, KeyOf, KeyOf, from, to, PairOf);
        var history = changes.WithTime(change => change.Time, TimeSpan.Zero, Idleness.Never).AsTable(row => row.Key);
        var counts = stock.Where(change => change.After != null).GroupBy(change => change.After!.Key)
            .Select(g => new Item(g.Key, g.Count(), default));
        return
        [
            Output(pairs),
            Output(orders.LeftJoinAsOf(prices.AsTable(KeyOf, price => price.Value == 0), KeyOf, PairOf)),
            Output(orders.LeftJoinAsOf(history, KeyOf, PairOf)),
            Output(orders.LeftJoin(stock.AsTable(row => row.Key), KeyOf, PairOf)),
            Output(orders.LeftJoin(counts.AsTable(KeyOf), KeyOf, PairOf)),
            Output(pairs.TumblingWindow(TimeSpan.FromSeconds(1)).GroupBy(_ => 0).Select(g => g.Count())),
        ];
    }

    private static string? KeyOf(Item item) => item.Key;

    private static Pair PairOf(Item left, Item? right) => new(left, right);

    private static Node Output<T>(EventStream<T> results) => results.OutputOf(new SimulatedSink<T>());

    private static EventStream<Item> Timed(EventStream<Item> items) => items.WithTime(item => item.Time, Lateness, Idleness.Never);

    private static Item[] Input(SeededRandom random) =>
    [
        .. Enumerable.Range(0, random.Next(60))
            .Select(i => new Item(random.Pick(Keys), random.Next(4), Noon.AddSeconds((i / 3) - random.Next(4)))),
    ];

    private static List<RowChange<Item>> Changes(SeededRandom random)
    {
        var changes = new List<RowChange<Item>>();
        foreach (var (i, row) in Input(random).Select(item => item with { Time = default }).Index())
        {
            var (rows, time) = (Replay(changes, DateTime.MaxValue), Noon.AddSeconds(i / 3));
            changes.Add((rows.Count == 0 ? 20 : random.Next(20)) switch
            {
                0 => new(ChangeKind.Clear, null, null, time),
                < 4 => new(ChangeKind.Delete, rows[random.Next(rows.Count)], null, time),
                < 10 => new(ChangeKind.Update, rows[random.Next(rows.Count)], row, time),
                _ => new(ChangeKind.Insert, null, row, time),
            });
        }

        return changes;
    }

    private static List<Item> Replay(List<RowChange<Item>> changes, DateTime time)
    {
        var rows = new List<Item>();
        foreach (var change in changes.Where(change => change.Time <= time))
        {
            rows.RemoveAll(_ => change.Kind == ChangeKind.Clear);
            rows.Remove(change.Before!);
            rows.AddRange(change.After is null ? [] : [change.After]);
        }

        return rows;
    }

    private static IEnumerable<Item> OnTime(Item[] part) =>
        part.Where((item, i) => part.Take(i).All(earlier => earlier.Time - Lateness <= item.Time));

    private static List<Pair> LeftJoin(IEnumerable<Item> items, Func<Item, IEnumerable<Item>> candidates) =>
        [.. items.SelectMany(item => candidates(item).Where(row => row.Key is not null && row.Key == item.Key).DefaultIfEmpty(), PairOf)];

    private static void Compare<T>(string what, List<T> expected, IReadOnlyList<T> results)
    {
        var extra = results.ToList();
        var missing = expected.FindAll(item => !extra.Remove(item));
        if (missing.Count + extra.Count > 0)
        {
            throw new SimulationFailedException(
                $"{what}: Missing: {string.Join("; ", missing.Take(3))}. Too many: {string.Join("; ", extra.Take(3))}.");
        }
    }

    internal sealed record Item(string? Key, long Value, DateTime Time);

    internal sealed record Pair(Item Left, Item? Right);
}
