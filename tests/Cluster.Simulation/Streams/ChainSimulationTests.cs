using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>Random chains of operators, with and without event time, must match LINQ while silos crash and join.</summary>
public sealed class ChainSimulationTests(ITestOutputHelper output)
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const long Size = 4 * Second;
    private const long Noon = 63_850_000_000 * Second;

    [LongestFact]
    public void Chain_OfRandomOperators_EqualsLinq() => output.WriteLine(Seeds.Run(20, Run, oneIn: 10).ToString());

    private static SeedSummary Run(World world)
    {
        var (random, events) = (world.Random, new SimulatedEvents());
        var hasTime = random.Next(4) > 0;
        List<Chain> chains = [Source(hasTime)];
        while (chains.Count < 4)
        {
            chains.Add(random.Next(hasTime ? 17 : 4) switch
            {
                0 => chains[^1].Called(),
                1 => chains[^1].WithoutRepeats(),
                2 => chains[^1].Numbered(),
                3 => chains[^1].Enriched(Source(random.Next(2) == 0)),
                var other => chains[^1].InTime(other - 4, () => random.Next(3) == 0 ? Source(true) : random.Pick(chains)),
            });
        }

        Chain[] ends = [chains[^1], random.Pick(chains)];
        ends = Array.ConvertAll(ends, chain => hasTime && random.Next(2) == 0 ? chain.Summed(Second, Second) : chain.Ranked());
        var plan = StreamCode.Write(ends.Select(end => end.Stream.OutputOf(new SimulatedSink<Cell>())), out var assemblies);
        var simulation = new StreamSimulation(StreamCode.Read(plan, assemblies), events, random.Next, StreamRules.Standard)
        {
            StepsPerFault = 1_000,
            InjectsFaultAtEnd = true,
        };
        simulation.Run(random.Next(4));
        foreach (var (number, end) in ends.Index())
            StreamScenario.Compare(end.Name, end.Rows.Select(row => row.Cell), events.ResultsOf<Cell>(number));

        return new SeedSummary().With("recoveries", simulation.Recoveries).With("rows", ends.Sum(end => end.Rows.Length));

        Chain Source(bool isTimed)
        {
            Dated[][] parts = [Part(), Part()];
            var rows = events.Add<Dated>(parts);
            rows = isTimed ? rows.WithTime(row => new DateTime(row.Time), new TimeSpan(Size), Idleness.Never) : rows;
            return new("source", rows.Select(row => row.Cell), [.. parts.SelectMany(part => part)], isTimed, Window: 0);
        }

        Dated[] Part() => [.. Enumerable.Range(0, random.Next(150))
            .Select(i => new Dated(new(random.Next(6), random.Next(5)), Noon + ((i + random.Next(5)) * Second)))];
    }

    private static Cell Pair(Cell left, Cell? right) => new((left.Key + left.Value) % 6, ((3 * left.Value) + (right?.Value ?? 77)) % 101);

    private static long StartOf(long time, long size) => time - (time % size);

    private static long Total(IEnumerable<Dated> rows) => rows.Sum(row => row.Cell.Value);

    private sealed record Cell(long Key, long Value);

    private sealed record Dated(Cell Cell, long Time);

    /// <summary>A stream and its expected rows. Window is the slide of the windows that produced the rows, or 0 if none did.</summary>
    private sealed record Chain(string Name, EventStream<Cell> Stream, Dated[] Rows, bool HasTime, long Window)
    {
        private WindowedStream<Cell> Windows => Stream.TumblingWindow(new TimeSpan(Size));

        public Chain Called() => Then(
            "SelectAsync", Stream.SelectAsync(cell => Task.FromResult(Pair(cell, cell))),
            Rows.Select(row => row with { Cell = Pair(row.Cell, row.Cell) }), Window);

        public Chain WithoutRepeats() => Then(
            "DistinctBy", Stream.DistinctBy(cell => cell, new TimeSpan(Size)), Runs(cell => cell, 0).Select(run => run[0]));

        public Chain Numbered() => Then(
            "Process", Stream.KeyBy(cell => cell.Key).Process<long, Cell>((_, key) => key.Emit(new(key.Key, key.State++))),
            Rows.OrderBy(row => row.Time).GroupBy(row => row.Cell.Key)
                .SelectMany(rows => rows.Select((row, i) => new Dated(new(rows.Key, i), row.Time))));

        public Chain Enriched(Chain source)
        {
            var top = source.Ranked();
            return Then(
                "LeftJoin with a top", Stream.LeftJoin(top.Stream.AsTable(row => row.Key).Where(row => row.Key > 0), one => one.Key, Pair),
                Rows.LeftJoin(
                    top.Rows.Where(row => row.Cell.Key > 0), row => row.Cell.Key, row => row.Cell.Key,
                    (row, match) => row with { Cell = Pair(row.Cell, match?.Cell) }));
        }

        /// <summary>The three keys with the highest sums, of each window or of all time.</summary>
        public Chain Ranked() => Then(
            "Top of groups",
            Stream.GroupBy(cell => cell.Key).Select(g => new Cell(g.Key, g.Sum(cell => cell.Value))).Top(3, sum => (sum.Value, sum.Key)),
            Rows.GroupBy(row => Window == 0 ? 0 : StartOf(row.Time, Window) + Window - 1).SelectMany(window => Best(
                window.GroupBy(row => row.Cell.Key).Select(rows => new Cell(rows.Key, Total(rows))), window.Key)),
            Window);

        public Chain Summed(long size, long step) => Then(
            "sums",
            Stream.SlidingWindow(new TimeSpan(size), new TimeSpan(step)).GroupBy(cell => cell.Key)
                .Select(g => new Cell(g.Key, g.Sum(cell => cell.Value) + (g.Start.Ticks / Second % 100))),
            from row in Rows
            from back in Enumerable.Range(0, (int)(size / step))
            group row by (row.Cell.Key, Start: StartOf(row.Time, step) - (back * step)) into g
            select new Dated(new(g.Key.Key, Total(g) + (g.Key.Start / Second % 100)), g.Key.Start + size - 1),
            step);

        public Chain InTime(int choice, Func<Chain> other) => choice switch
        {
            0 => Summed(Size, Size / 2),
            1 => Summed(Size, Size).Ranked(),
            2 => Then(
                "Top", Windows.Top(3, cell => (cell.Value, cell.Key)),
                Rows.GroupBy(row => StartOf(row.Time, Size), row => row.Cell).SelectMany(g => Best(g, g.Key + Size - 1)), Size),
            3 or 4 => Then(
                "Distinct", Windows.Distinct(), Rows.OrderBy(row => row.Time).DistinctBy(row => (row.Cell, StartOf(row.Time, Size))), Size),
            5 => Then(
                "sessions",
                Stream.SessionWindow(new TimeSpan(Size)).GroupBy(cell => cell.Key).Select(g => new Cell(g.Key, g.Sum(cell => cell.Value))),
                Sums(Size - 1)).WithoutRepeats(),
            6 or 7 => Then("timers", Stream.KeyBy(cell => cell.Key).Process<long, Cell>(Add, Flush), Sums(Size)),
            8 or 9 => AsOf(other().Summed(Size, Size)),
            _ => Near(other(), (choice - 12) * Second, (choice - 11) * Second),
        };

        private static void Add(Cell cell, KeyContext<long, long, Cell> key)
        {
            key.State += cell.Value;
            key.SetTimer(key.Time.AddTicks(Size));
        }

        private static void Flush(KeyContext<long, long, Cell> key)
        {
            key.Emit(new(key.Key, key.State));
            key.Clear();
        }

        private static IEnumerable<Dated> Best(IEnumerable<Cell> cells, long time) =>
            cells.OrderByDescending(cell => (cell.Value, cell.Key)).Take(3).Select(cell => new Dated(cell, time));

        private Chain AsOf(Chain table) => Then(
            $"LeftJoinAsOf({table.Name})", Stream.LeftJoinAsOf(table.Stream.AsTable(row => row.Key), cell => cell.Key, Pair),
            from row in Rows
            let valid = table.Rows.Where(one => one.Cell.Key == row.Cell.Key && one.Time <= row.Time).MaxBy(one => one.Time)
            select row with { Cell = Pair(row.Cell, valid?.Cell) });

        private Chain Near(Chain other, long first, long last) => Then(
            $"LeftJoin({other.Name})",
            Stream.LeftJoin(other.Stream, cell => cell.Key, cell => cell.Key, new TimeSpan(first), new TimeSpan(last), Pair),
            from row in Rows
            from match in other.Rows.Where(one => one.Cell.Key == row.Cell.Key)
                .Where(one => one.Time >= row.Time + first && one.Time <= row.Time + last).DefaultIfEmpty()
            select new Dated(Pair(row.Cell, match?.Cell), Math.Max(row.Time, match?.Time ?? row.Time + last)));

        private IEnumerable<Dated> Sums(long delay) =>
            Runs(cell => cell.Key, ^1).Select(run => new Dated(new(run[0].Cell.Key, Total(run)), run[^1].Time + delay));

        /// <summary>Splits each key's rows into runs. A row too long after its run's first or last row starts a new run.</summary>
        private List<List<Dated>> Runs(Func<Cell, object> key, Index since)
        {
            List<List<Dated>> runs = [];
            foreach (var (index, row) in Rows.OrderBy(row => row.Time).GroupBy(row => key(row.Cell)).SelectMany(rows => rows.Index()))
            {
                if (index == 0 || (HasTime && row.Time >= runs[^1][since].Time + Size))
                    runs.Add([]);

                runs[^1].Add(row);
            }

            return runs;
        }

        private Chain Then(string name, EventStream<Cell> stream, IEnumerable<Dated> rows, long window = 0) =>
            new($"{Name}, {name}", stream, [.. rows], HasTime, window);
    }
}
