using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>
/// Sends a table's updates through a random chain of operators. Each operator uses a different key, which changes with each update. The
/// chain runs on one silo without faults, and on three silos that crash and join.
/// </summary>
internal sealed class OrderScenario
{
    private const int Keys = 8;
    private const int Ids = 6;
    private const int Updates = 90;
    private static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);
    private static readonly string[] UntimedSteps = ["join", "process", "distinct", "call", "concat", "copies"];
    private static readonly string[] TimedSteps = ["as of", "interval", "unmatched"];
    private static readonly string[] UntimedEnds = ["table", "counts", "shared key", "clock timers"];
    private static readonly string[] TimedEnds = ["timers", "windows", "sessions", "top", "window distinct", "window join"];
    private readonly SeededRandom _random;
    private readonly Row[][] _parts;
    private readonly string[] _steps;
    private readonly bool _hasTime;

    public OrderScenario(World world, string last)
    {
        // Mix the operator into the seed, so that each operator gets different chains.
        _random = new SeededRandom(world.Random.NextUInt64() ^ (ulong)Array.IndexOf(Operators, last));
        _hasTime = TimedSteps.Contains(last) || TimedEnds.Contains(last) || _random.Chance(0.5);
        string[] choices = _hasTime ? [.. UntimedSteps, .. TimedSteps] : UntimedSteps;
        _steps = [.. Enumerable.Range(0, 1 + _random.Next(2)).Select(_ => _random.Pick(choices)), last];
        _parts = [.. Enumerable.Range(0, 1 + _random.Next(2)).Select(Partition)];
    }

    internal enum Kind
    {
        /// <summary>A row for joins to find. These come first.</summary>
        Lookup,
        Update,

        /// <summary>Asks a table for the final version of a row. These come last.</summary>
        Probe,
    }

    public static string[] Operators => [.. UntimedSteps, .. TimedSteps, .. UntimedEnds, .. TimedEnds];

    private IEnumerable<Row> Source => _parts.SelectMany(part => part).Where(row => row.Kind == Kind.Update);

    /// <exception cref="SimulationFailedException">The sink differs from the source table, or from that of one silo.</exception>
    public SeedSummary Run(bool hasStamps = true)
    {
        var (log, deaths) = Simulate(silos: 3, _random.Next(5), hasStamps ? StreamRules.Standard : new StampsFrom(long.MaxValue));
        if (_steps[^1] == "shared key")
        {
            // Partitions may interleave in any way, but the sink must see the order that the key saw.
            Compare("the counts of a key", log.GroupBy(row => row.Route % Keys).SelectMany(rows => rows.Select((_, i) => i + 1L)),
                log.GroupBy(row => row.Route % Keys).SelectMany(rows => rows.Select(row => row.Hash)));
        }
        else
        {
            var alone = Simulate(silos: 1, troubles: 0, StreamRules.Standard).Log;
            Compare("one silo", alone.OrderBy(row => row.Part), log.OrderBy(row => row.Part));
        }

        if (!TimedEnds.Contains(_steps[^1]))
            Compare("the source table", Upsert(Source), Upsert(log));

        return new SeedSummary().With("deaths", deaths).With("results", log.Count);
    }

    /// <summary>The first runs store their waiting events without stamps, as 0.3.0 did. A later run loads them.</summary>
    public SeedSummary RunFromStateWithoutStamps()
    {
        var (log, deaths) = Simulate(silos: 2, troubles: 8, new StampsFrom(2 + _random.Next(4)));
        var copies = 1 << _steps.Count(step => step == "copies");
        Compare("the updates", Source.SelectMany(row => Enumerable.Repeat((row.Part, row.Revision), copies)),
            log.Select(row => (row.Part, row.Revision)).Order());
        return new SeedSummary().With("deaths", deaths);
    }

    private static IEnumerable<(int Part, int Id, int Revision)> Upsert(IEnumerable<Row> rows) =>
        rows.GroupBy(row => (row.Part, row.Id), (key, versions) => (key.Part, key.Id, versions.Last().Revision)).Order();

    private static (int Part, int Key) KeyOf(Row row, int step) => (row.Part, ((row.Route >> (3 * step)) + row.Copy) % Keys);

    private static (int Part, int Key) IdOf(Row row) => (row.Part, row.Id);

    /// <summary>Gives each row a hash of all rows that its key has seen, in their order.</summary>
    private static EventStream<Row> Hashed(EventStream<Row> rows, int step) =>
        rows.KeyBy(row => KeyOf(row, step)).Process<long, Row>((row, key) =>
        {
            key.State = ((key.State * 31) + row.Hash + row.Revision + row.Copy) % 1_000_000_007;
            key.Emit(row with { Hash = key.State });
        });

    private static EventStream<Row> Apply(string name, int step, EventStream<Row> rows, EventStream<Row> source, bool hasTime)
    {
        var lookups = source.Where(row => row.Kind == Kind.Lookup);
        var probes = source.Where(row => row.Kind == Kind.Probe);
        Func<Row, (int Part, int Key)> keyOf = row => KeyOf(row, step);
        return name switch
        {
            "join" => rows.Join(lookups.AsTable(IdOf, hasAllChanges: true), keyOf, (row, _) => row),
            "as of" => rows.LeftJoinAsOf(lookups.AsTable(IdOf, hasAllChanges: true), keyOf, (row, _) => row),
            "interval" => rows.Join(lookups, keyOf, IdOf, -Hour, TimeSpan.Zero, (row, _) => row),
            "unmatched" => rows.LeftJoin(probes, keyOf, IdOf, TimeSpan.Zero, TimeSpan.Zero, (row, _) => row),
            "process" => Hashed(rows, step),
            "distinct" => rows.DistinctBy(row => row, Hour),
            "call" => rows.SelectAsync(row => Task.FromResult(row)),
            "copies" => rows.SelectMany(row => new[] { row with { Copy = 2 * row.Copy }, row with { Copy = (2 * row.Copy) + 1 } }),
            "concat" => Apply("join", step, rows.Where(row => row.Revision % 3 == 0), source, hasTime)
                .Concat(rows.Where(row => row.Revision % 3 == 1))
                .Concat(Apply(hasTime ? "call" : "process", step, rows.Where(row => row.Revision % 3 == 2), source, hasTime)),
            "table" when hasTime => probes.JoinAsOf(rows.AsTable(IdOf, hasAllChanges: true), IdOf, (_, row) => row),
            "table" => probes.Join(rows.AsTable(IdOf, hasAllChanges: true), IdOf, (_, row) => row),
            "counts" => Hashed(rows, step).CountByKey().Select(count => count.Key),
            "shared key" => rows.KeyBy(row => row.Route % Keys).Process<long, Row>((row, key) => key.Emit(row with { Hash = ++key.State })),
            "clock timers" => rows.KeyBy(IdOf).Process<Row, Row>(
                (row, key) =>
                {
                    key.Emit(key.State = row);
                    key.SetClockTimer(Hour);
                },
                key => key.Emit(key.State)),
            _ => Hashed(Delayed(name, rows, keyOf), step + 1),
        };
    }

    /// <summary>Operators whose results are in the order of time and key.</summary>
    private static EventStream<Row> Delayed(string name, EventStream<Row> rows, Func<Row, (int Part, int Key)> keyOf) => name switch
    {
        "timers" => rows.KeyBy(keyOf).Process<Row, Row>(
            (row, key) =>
            {
                key.Emit(key.State = row);
                key.SetTimer(row.Time.AddSeconds((row.Revision % 3) - 1));
            },
            key => key.Emit(key.State with { Copy = 1 })),
        "top" => rows.TumblingWindow(Window).Top(2, row => row.Revision, keyOf),
        "window distinct" => rows.TumblingWindow(Window).Distinct(),
        "window join" => rows.TumblingWindow(Window).Join(rows.TumblingWindow(Window), IdOf, keyOf, (row, _) => row),
        _ => (name == "sessions" ? rows.SessionWindow(Window) : rows.SlidingWindow(Window, Window / 2)).GroupBy(keyOf)
            .Select(g => new Row(Kind.Update, g.Key.Part, g.Key.Key, g.Max(row => row.Revision), 0, g.Start)),
    };

    private Row[] Partition(int part) =>
    [
        .. Enumerable.Range(0, Keys).Select(key => new Row(Kind.Lookup, part, key, 0, 0, Noon)),
        .. Enumerable.Range(0, Updates)
            .Select(i => new Row(Kind.Update, part, _random.Next(Ids), i, _random.Next(1 << 20), Noon.AddSeconds(i / 10))),
        .. Enumerable.Range(0, Ids).Select(id => new Row(Kind.Probe, part, id, 0, 0, Noon + Hour)),
    ];

    private (IReadOnlyList<Row> Log, int Deaths) Simulate(int silos, int troubles, StreamRules rules)
    {
        var events = new SimulatedEvents();
        var arrived = Array.ConvertAll(_parts, part => part.ToList());
        var source = events.Add<Row>(arrived);
        source = _hasTime ? source.WithTime(row => row.Time, TimeSpan.Zero, Idleness.Never) : source;
        var results = _steps.Index().Aggregate(
            source.Where(row => row.Kind == Kind.Update), (rows, step) => Apply(step.Item, step.Index, rows, source, _hasTime));
        var code = StreamCode.Read(StreamCode.Write([results.OutputOf(new SimulatedSink<Row>())], out var assemblies), assemblies);
        var simulation = new StreamSimulation(code, events, _random.Next, rules)
        {
            FirstSilos = silos,
            StepsPerFault = 1_500,
        };

        // The updates arrive over several epochs, so that silos die while events wait.
        Array.ForEach(arrived, part => part.Clear());
        simulation.Run(troubles, () =>
        {
            if (_random.Next(20 * silos) is var part && part < arrived.Length)
                arrived[part].AddRange(_parts[part].Skip(arrived[part].Count).Take(1));
        });
        var log = events.LogOf<Row>(0);
        return (_steps[^1] == "counts" ? [.. log.OrderBy(row => (row.Revision, row.Copy))] : log, simulation.Deaths);
    }

    private void Compare<T>(string referee, IEnumerable<T> expected, IEnumerable<T> actual)
    {
        var (right, found) = (expected.ToList(), actual.ToList());
        if (!right.SequenceEqual(found))
        {
            var at = right.Zip(found).TakeWhile(pair => Equals(pair.First, pair.Second)).Count();
            throw new SimulationFailedException($"After {(_hasTime ? "time, " : "")}{string.Join(", ", _steps)}, the sink differs from "
                + $"{referee} at {at}: {found.ElementAtOrDefault(at)} instead of {right.ElementAtOrDefault(at)}.");
        }
    }

    internal sealed record Row(Kind Kind, int Part, int Id, int Revision, int Route, DateTime Time, int Copy = 0, long Hash = 0);

    private sealed class StampsFrom(long firstRun) : StreamRules
    {
        public override bool UsesStamps(long run) => run >= firstRun;
    }
}
