using Cluster.Data.Pipelines;
using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>All kinds of joins over inputs with ties, duplicates, null keys and late events, compared with nested loops.</summary>
internal sealed class JoinScenario(World world, StreamRules rules)
{
    private const int StepsPerEvent = 150;
    private static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly string?[] Keys = ["a", "b", "c", "d", "e", null];
    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(2);
    private readonly SeededRandom _random = world.Random;
    private readonly SimulatedEvents _events = new();
    private readonly List<Action> _producers = [];

    /// <exception cref="SimulationFailedException">A result is wrong, or the stream makes no progress.</exception>
    public SeedSummary Run(string kind)
    {
        Item[][] orders = [Input(_random), Input(_random)];
        var stream = Timed(Growing(orders));
        var (joined, candidates, otherLate) = kind switch
        {
            "interval" => Interval(stream),
            "as of upserts" => AsOfUpserts(stream),
            "as of changes" => AsOfChanges(stream),
            "latest" => Latest(stream),
            _ => RunningGroups(stream),
        };

        // A join with the latest rows passes late events on, and the window after it drops them.
        var onTime = LeftJoin(orders.SelectMany(OnTime), candidates);
        var passesLate = kind is "latest" or "running groups";
        var pairs = passesLate ? LeftJoin(orders.SelectMany(part => part), candidates) : onTime;
        var simulation = Simulate(joined);
        Compare("pairs", pairs, _events.ResultsOf<Pair>(0));
        Compare("in windows", [onTime.Count], [_events.ResultsOf<long>(1).Sum()]);
        Compare("late", [passesLate ? pairs.Count - onTime.Count : CountLate(orders) + otherLate], [simulation.Record.Late]);
        return new SeedSummary().With("deaths", simulation.Deaths).With("pairs", pairs.Count(pair => pair.Right is not null));
    }

    private Joined Interval(EventStream<Item> orders)
    {
        Item[][] payments = [Input(_random), Input(_random)];
        var onTime = payments.SelectMany(OnTime).ToList();
        var from = TimeSpan.FromSeconds(_random.Next(9) - 5);
        var to = from + TimeSpan.FromSeconds(_random.Next(6));
        return new(
            orders.LeftJoin(Timed(Growing(payments)), KeyOf, KeyOf, from, to, PairOf),
            order => onTime.Where(other => other.Time >= order.Time + from && other.Time <= order.Time + to), CountLate(payments));
    }

    private Joined AsOfUpserts(EventStream<Item> orders)
    {
        var prices = OnTime(Input(_random)).ToList();
        return new(
            orders.LeftJoinAsOf(Timed(Growing<Item>(prices)).AsTable(KeyOf).Where(price => price.Value != 0), KeyOf, PairOf),
            order => prices.Where(price => price.Key == order.Key && price.Time <= order.Time)
                .OrderBy(price => price.Time).TakeLast(1).Where(price => price.Value > 0));
    }

    private Joined AsOfChanges(EventStream<Item> orders)
    {
        var changes = Changes(_random);
        var table = Growing<RowChange<Item>>(changes).WithTime(row => row.Time, TimeSpan.Zero, Idleness.Never).AsTable(row => row.Key);
        return new(orders.LeftJoinAsOf(table, KeyOf, PairOf), order => Replay(changes, order.Time));
    }

    private Joined Latest(EventStream<Item> orders)
    {
        var changes = Changes(_random);
        var table = _events.Add<RowChange<Item>>(changes).AsTable(row => row.Key);
        return new(orders.LeftJoin(table, KeyOf, PairOf), _ => Replay(changes, DateTime.MaxValue));
    }

    private Joined RunningGroups(EventStream<Item> orders)
    {
        var stock = Input(_random);
        var table = _events.Add<Item>(stock).GroupBy(item => item.Key).Select(g => new Item(g.Key, g.Count(), default)).AsTable(KeyOf);
        return new(orders.LeftJoin(table, KeyOf, PairOf), _ => stock.GroupBy(KeyOf).Select(g => new Item(g.Key, g.Count(), default)));
    }

    /// <summary>Adds a source whose events arrive over many epochs, so that silos die while the join has state.</summary>
    private EventStream<T> Growing<T>(params IReadOnlyList<T>[] parts)
    {
        var copies = Array.ConvertAll(parts, part => part.ToList());
        var source = _events.Add<T>(copies);
        foreach (var (part, arrived) in parts.Zip(copies))
        {
            arrived.Clear();
            arrived.AddRange(part.Take(3));
            _producers.Add(() => arrived.AddRange(part.Skip(arrived.Count).Take(1)));
        }

        return source;
    }

    private StreamSimulation Simulate(EventStream<Pair> pairs)
    {
        var counts = pairs.TumblingWindow(TimeSpan.FromSeconds(1)).GroupBy(_ => 0).Select(g => g.Count());
        var code = StreamCode.Read(StreamCode.Write([Output(pairs), Output(counts)], out var assemblies), assemblies);
        var simulation = new StreamSimulation(code, _events, _random.Next, rules) { StepsPerFault = 2_000 };
        try
        {
            simulation.Run(_random.Next(6), () => _producers.ElementAtOrDefault(_random.Next(StepsPerEvent))?.Invoke());
        }
        catch (InvalidOperationException e)
        {
            throw new SimulationFailedException($"The stream failed: {e.Message}", e);
        }

        return simulation;
    }

    private static int CountLate(Item[][] parts) => parts.Sum(part => part.Length - OnTime(part).Count());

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

    /// <summary>A join, the rows that an event may match whatever their keys, and the late events of the right side.</summary>
    private sealed record Joined(EventStream<Pair> Pairs, Func<Item, IEnumerable<Item>> Candidates, int Late = 0);
}
