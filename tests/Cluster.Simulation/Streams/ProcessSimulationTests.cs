using Cluster.Data.Pipelines;
using Cluster.Simulation.Engine;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Simulation.Streams;

/// <summary>State, timers and expiry must match plain loops over the sorted events, despite crashes.</summary>
public sealed class ProcessSimulationTests
{
    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(3);

    [Fact]
    public void StateAndTimers_WhileSilosDieAndJoin_EqualPlainLoops()
    {
        var summary = Seeds.Run(20, world => Run(world, StreamRules.Standard));

        Assert.True(summary["deaths"] > 0 && summary["late"] > 0 && summary["bad"] > 0, summary.ToString());
    }

    [LongTheory]
    [InlineData(nameof(StreamRules.FiresTimersFirst), @"^visits: .* Missing: \d.* Too many: \d")]
    [InlineData(nameof(StreamRules.RestoresTimers), @"^visits: .* Missing: \d")]
    [InlineData(nameof(StreamRules.StoresFiredTimers), @"^visits: .* Missing: \. Too many: \d", 13)]
    public void PlantedFault_IsFound(string rule, string symptom, int near = 1) =>
        Seeds.AssertFinds(symptom, world => Run(world, new Broken(rule)), world => Run(world, StreamRules.Standard), 2_000, near);

    private static SeedSummary Run(World world, StreamRules rules)
    {
        // Events of different inputs have no order at equal times.
        var inputs = Enumerable.Range(0, 1 + world.Random.Next(3))
            .Select(i => Array.ConvertAll(StreamScenario.Input(world.Random), sale => sale with { Time = sale.Time.AddTicks(i) }))
            .ToArray();
        var events = new SimulatedEvents();
        var plan = StreamCode.Write(Pipeline(events.Add(inputs)), out var assemblies);
        var simulation = new StreamSimulation(StreamCode.Read(plan, assemblies), events, world.Random.Next, rules)
        {
            StepsPerFault = 400,
        };
        simulation.Run(troubles: world.Random.Next(10));

        var isLate = inputs.SelectMany(input => input.Select((sale, i) => (sale, Clock: input[..(i + 1)].Max(s => s.Time) - Lateness)))
            .ToLookup(read => read.sale.Time < read.Clock, read => read.sale);
        var sales = isLate[false].OrderBy(sale => sale.Time).ToList();
        var visits = Runs(sales.Where(sale => !IsBad(sale)), since: ^1);
        StreamScenario.Compare("visits", visits.Select(run => TextOf(run, run[^1].Time + Gap)), events.ResultsOf<string>(0));
        StreamScenario.Compare("first sales", Runs(sales, since: 0).Select(run => run[0]), events.ResultsOf<Sale>(1));
        StreamScenario.Compare("numbers", Runs(sales, ^1).SelectMany(run => Enumerable.Range(1, run.Count)), events.ResultsOf<int>(2));
        StreamScenario.Compare("late events", isLate[true], events.ResultsOf<Sale>(3));
        StreamScenario.Compare<long>(
            "visits in windows, bad events and late events",
            [visits.Count, sales.Count(IsBad), isLate[true].Count()],
            [events.ResultsOf<long>(4).Sum(), events.ResultsOf<DeadLetter>(5).Count, simulation.Record.Late]);
        return new SeedSummary().With("deaths", simulation.Deaths).With("late", simulation.Record.Late).With("bad", sales.Count(IsBad));
    }

    private static Node[] Pipeline(EventStream<Sale> sales)
    {
        var timed = sales.WithTime(sale => sale.Time, Lateness, Idleness.Never);
        var shops = timed.KeyBy(sale => sale.Shop);
        var visits = shops.Process<List<Sale>, string>(
            (sale, key) =>
            {
                key.State.Add(sale);
                key.SetTimer(sale.Time + Gap);
                if (IsBad(sale))
                {
                    key.Emit("must be undone");
                    throw new FormatException("The sale is bad.");
                }
            },
            key =>
            {
                key.Emit(TextOf(key.State, key.Time));
                key.Clear();
            });
        return
        [
            Output(visits),
            Output(timed.DistinctBy(sale => sale.Shop, Gap)),
            Output(shops.ExpireAfter(Gap).Process<int, int>((_, key) => key.Emit(++key.State))),
            Output(shops.Late()),
            Output(visits.TumblingWindow(Gap).CountByKey().Select(count => count.Value)),
            EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new NodeParts([], [])),
        ];
    }

    /// <summary>Cuts each shop's sales wherever the gap has passed since the first or the last sale of a run.</summary>
    private static List<List<Sale>> Runs(IEnumerable<Sale> sales, Index since)
    {
        List<List<Sale>> runs = [];
        foreach (var sale in sales)
        {
            if (runs.FindLast(run => run[0].Shop == sale.Shop) is not { } open || sale.Time >= open[since].Time + Gap)
                runs.Add(open = []);

            open.Add(sale);
        }

        return runs;
    }

    private static Node Output<T>(EventStream<T> results) => results.OutputOf(new SimulatedSink<T>());

    private static bool IsBad(Sale sale) => sale.Money % 11 == 0;

    private static string TextOf(List<Sale> run, DateTime end) => $"{string.Join(' ', run.Select(sale => sale.Money))} until {end:O}";

    private sealed class Broken(string rule) : StreamRules
    {
        public override bool FiresTimersFirst => rule != nameof(FiresTimersFirst);

        public override bool RestoresTimers => rule != nameof(RestoresTimers);

        public override bool StoresFiredTimers => rule != nameof(StoresFiredTimers);
    }
}
