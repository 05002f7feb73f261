using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Streams;

/// <summary>
/// Runs streams in a unit test: in memory, without a cluster, and with all that may happen to them in one.
/// <code>
/// static EventStream&lt;PageClicks&gt; PerMinute(EventStream&lt;Click&gt; clicks) => clicks
///     .WithTime(click => click.Time, TimeSpan.Zero, Idleness.Never)
///     .TumblingWindow(TimeSpan.FromMinutes(1))
///     .GroupBy(click => click.Page)
///     .Select(g => new PageClicks(g.Key, g.Start, g.Count()));
///
/// var results = PipelineTest.Run(PerMinute, [new Click("/", noon), new Click("/", noon.AddSeconds(59)), new Click("/", noon.AddSeconds(60))]);
/// Assert.Equal([new PageClicks("/", noon, 2), new PageClicks("/", noon.AddMinutes(1), 1)], results);
/// </code>
/// </summary>
public static class PipelineTest
{
    private const int MostTroubles = 12;

    /// <summary>
    /// Runs a pipeline over some events again and again, each time in another order of what happens: silos die and join, drivers are replaced, messages are late, lost and repeated.
    /// The input also waits, and pauses for less than would make it idle. Each event must be counted once: as used, late, filtered or set
    /// aside.
    /// Yields the results, which are the same each time: those of windows in the order of time and keys; of groups that never end, the last one of each.
    /// </summary>
    /// <param name="pipeline">The pipeline. It goes through all that it would on its way to the silos.</param>
    /// <param name="events">The events of one input, in their order. After them time goes on until all windows have closed.</param>
    /// <param name="seeds">How many courses to try.</param>
    /// <exception cref="ArgumentException">A function uses what cannot be sent to the silos; the message names the variable.</exception>
    /// <exception cref="InvalidOperationException">A function threw, or the results were not the same each time: a function depends on more than its arguments.</exception>
    public static IReadOnlyList<TResult> Run<T, TResult>(Func<EventStream<T>, EventStream<TResult>> pipeline, IEnumerable<T> events, int seeds = 100)
    {
        ArgumentNullException.ThrowIfNull(pipeline);
        ArgumentNullException.ThrowIfNull(events);
        ArgumentOutOfRangeException.ThrowIfLessThan(seeds, 1);
        T[] all = [.. events];
        var output = pipeline(new SimulatedEvents().Add(all)).OutputOf(new SimulatedSink<TResult>());
        var plan = StreamCode.Write([output], out var assemblies);
        IReadOnlyList<TResult>? first = null;
        EventCounts? firstCounts = null;
        for (var seed = 1; seed <= seeds; seed++)
        {
            var simulated = new SimulatedEvents();
            simulated.Add(all);
#pragma warning disable CA5394 // The numbers are to be the same each time.
            var simulation = new StreamSimulation(
                StreamCode.Read(plan, assemblies), simulated, new Random(seed).Next, StreamRules.Standard);
#pragma warning restore CA5394
            simulation.Run(seed % MostTroubles);
            var counts = simulation.Record.Counts with { LastSetAside = null };
            firstCounts ??= counts;
            var results = simulated.ResultsOf<TResult>(0);
            first ??= results;
            if (!Write(first).AsSpan().SequenceEqual(Write(results)))
            {
                throw new InvalidOperationException(
                    $"The pipeline has given {first.Count} results at first and {results.Count} in course {seed}, or others than at first. "
                    + "A function depends on more than its arguments, such as the clock, chance, or a static variable: events are read again after a silo has died.");
            }

            if (simulation.Record.Events != all.Length || counts != firstCounts)
            {
                throw new InvalidOperationException(
                    $"Course {seed} has read {simulation.Record.Events} of {all.Length} events, with {counts}; "
                    + $"the first had {firstCounts}. A function depends on more than its arguments.");
            }
        }

        return first!;
    }

    private static byte[] Write<T>(IReadOnlyList<T> results)
    {
        var rows = new CodecSet(forKeys: false).Get<T>();
        var writer = new RowWriter();
        foreach (var result in results)
        {
            rows.Write(writer, result);
        }

        return writer.Written.ToArray();
    }
}
