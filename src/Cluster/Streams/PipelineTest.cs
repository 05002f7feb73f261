using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Streams;

/// <summary>
/// Runs a stream pipeline in a unit test. It runs in memory without a cluster, and simulates the failures that can occur in one.
/// <code>
/// static EventStream&lt;PageClicks&gt; PerMinute(EventStream&lt;Click&gt; clicks) => clicks
///     .WithTime(click => click.Time, TimeSpan.Zero, Idleness.Never)
///     .TumblingWindow(TimeSpan.FromMinutes(1))
///     .GroupBy(click => click.Page)
///     .Select(g => new PageClicks(g.Key, g.Start, g.Count()));
///
/// var results = PipelineTest.Run(
///     PerMinute, [new Click("/", noon), new Click("/", noon.AddSeconds(59)), new Click("/", noon.AddSeconds(60))]);
/// Assert.Equal([new PageClicks("/", noon, 2), new PageClicks("/", noon.AddMinutes(1), 1)], results);
/// </code>
/// </summary>
public static class PipelineTest
{
    private const int MaxTroubles = 4;
    private const int MaxStepsPerTrouble = 5_000;

    /// <summary>
    /// Runs a pipeline over the given events repeatedly, each time under a different simulated schedule: silos die and join, drivers are
    /// replaced, and messages are delayed, lost and duplicated. The input also stalls, and pauses for less than its idle time. Each event
    /// must be counted exactly once, as used, late, filtered or set aside.
    /// <para>
    /// Returns the results, which must be the same in every run. Window results are sorted by time and key. For running groups, the last
    /// result of each group is returned.
    /// </para>
    /// </summary>
    /// <param name="pipeline">Builds the pipeline. It is serialized and checked as it would be for the silos.</param>
    /// <param name="events">The events of one input, in order. After the last event, time advances until all windows have closed.</param>
    /// <param name="seeds">The number of schedules to try.</param>
    /// <exception cref="ArgumentException">
    /// A function captures a variable that cannot be sent to the silos. The message names it.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// A function threw an exception, or the results differed between runs because a function depends on more than its arguments.
    /// </exception>
    public static IReadOnlyList<TResult> Run<T, TResult>(
        Func<EventStream<T>, EventStream<TResult>> pipeline, IEnumerable<T> events, int seeds = 100) =>
        Simulate(pipeline, events, seeds, services: null);

    /// <summary>
    /// Runs a pipeline in the same simulation, while its <c>SelectAsync</c> and <c>Predict</c> use the grains and models of a real cluster.
    /// </summary>
    /// <param name="pipeline">Builds the pipeline.</param>
    /// <param name="events">The events of one input, in order.</param>
    /// <param name="client">The client that the calls use.</param>
    /// <param name="seeds">The number of schedules to try. Each makes all calls at least once.</param>
    public static IReadOnlyList<TResult> Run<T, TResult>(
        Func<EventStream<T>, EventStream<TResult>> pipeline, IEnumerable<T> events, ClusterClient client, int seeds = 100)
    {
        ArgumentNullException.ThrowIfNull(client);
        using var services = new ServiceCollection().AddSingleton(client).BuildServiceProvider();
        return Simulate(pipeline, events, seeds, services);
    }

    private static IReadOnlyList<TResult> Simulate<T, TResult>(
        Func<EventStream<T>, EventStream<TResult>> pipeline, IEnumerable<T> events, int seeds, IServiceProvider? services)
    {
        ArgumentNullException.ThrowIfNull(pipeline);
        ArgumentNullException.ThrowIfNull(events);
        ArgumentOutOfRangeException.ThrowIfLessThan(seeds, 1);
        T[] all = [.. events];
        var output = pipeline(new SimulatedEvents().Add(all)).OutputOf(new SimulatedSink<TResult>());
        var plan = StreamCode.Write([output], out var assemblies);
        IReadOnlyList<TResult>? first = null;
        EventCounts? firstCounts = null;

        // The first run has one early fault. Its length determines how far the other runs spread their faults.
        int? steps = null;
        for (var seed = 1; seed <= seeds; seed++)
        {
            var simulated = new SimulatedEvents { Services = services };
            simulated.Add(all);
            var troubles = 1 + ((seed - 1) % MaxTroubles);
#pragma warning disable CA5394 // The sequence must be reproducible.
            var simulation = new StreamSimulation(
                StreamCode.Read(plan, assemblies), simulated, new Random(seed).Next, StreamRules.Standard)
            {
                StepsPerFault = Math.Clamp((steps ?? 0) / (troubles + 1), 60, MaxStepsPerTrouble),
                InjectsFaultAtEnd = seed % 2 == 0,
            };
#pragma warning restore CA5394
            simulation.Run(troubles);
            steps ??= simulation.Steps;
            var counts = simulation.Record.Counts with { LastSetAside = null, LastWarning = null };
            firstCounts ??= counts;
            var results = simulated.ResultsOf<TResult>(0);
            first ??= results;
            if (!Write(first).AsSpan().SequenceEqual(Write(results)))
            {
                throw new InvalidOperationException(
                    $"The pipeline produced {first.Count} results at first and {results.Count} in run {seed}, or their values differ. "
                    + "A function depends on more than its arguments, such as the clock, random numbers, or a static variable: "
                    + "events are read again after a silo has died.");
            }

            if (simulation.Record.Events != all.Length || counts != firstCounts)
            {
                throw new InvalidOperationException(
                    $"Run {seed} has read {simulation.Record.Events} of {all.Length} events, with {counts}; "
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
            rows.Write(writer, result);

        return writer.Written.ToArray();
    }
}
