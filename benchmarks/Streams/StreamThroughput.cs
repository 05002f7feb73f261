using System.Threading.Tasks.Dataflow;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.Streams;
using Counts = System.Collections.Generic.Dictionary<long, long>;

namespace Cluster.Benchmarks.Streams;

/// <summary>A running count by key. The peers count in one dictionary of this process, without shuffle or checkpoints.</summary>
internal static class StreamThroughput
{
    /// <summary>The peers are slower, and get fewer events.</summary>
    private const int PeerEvents = 3_000_000;

    public static async Task RunAsync(ClusterStreams streams, long events, int keys, int runs, CancellationToken cancellationToken)
    {
        // Events that wait for the watermark are stored, which takes much longer.
        var ordered = events / 20;
        bool IsRead(StreamStatus status) => status.Events == events;
        bool IsDue(StreamStatus status) => status.Watermark >= DateTime.UnixEpoch.AddTicks(ordered);
        using var actors = ActorSystem.Create("benchmark", "akka.loglevel = WARNING");
        (string Name, long Events, Func<Task<Counts>> Count, List<double> Rates)[] contenders =
        [
            ("Cluster", events, () => CountAsync(streams, Clicks.Counted(streams, events, keys), IsRead, cancellationToken), []),
            (
                "Cluster, Process",
                events,
                () => CountAsync(streams, Clicks.Processed(streams, events, keys), IsRead, cancellationToken),
                []),
            (
                "Cluster, ordered",
                ordered,
                () => CountAsync(streams, Clicks.ProcessedInOrder(streams, ordered, keys), IsDue, cancellationToken),
                []),
            (
                "Akka.Streams",
                PeerEvents,
                () => Source.From(Enumerable.Range(0, PeerEvents)).Select(number => Clicks.Of(number, keys))
                    .RunAggregate(new Counts(), Add, actors.Materializer()),
                []),
            ("Dataflow", PeerEvents, () => DataflowAsync(keys), []),
        ];
        var expected = contenders.Select(contender => contender.Events).Distinct()
            .ToDictionary(count => count, count => Expected(count, keys));
        for (var run = 0; run <= runs; run++)
        {
            foreach (var (name, count, work, rates) in contenders)
            {
                var before = ProcessorTime.OfFamily()
                    ?? throw new PlatformNotSupportedException("Processor time is measured on Linux only.");
                var counts = await work();
                rates.Add(count / 1e6 / (ProcessorTime.OfFamily()!.Value - before).TotalSeconds);
                if (expected[count].Any(right => counts.GetValueOrDefault(right.Key) != right.Value))
                    throw new InvalidOperationException($"{name} has other counts than a plain loop.");
            }
        }

        foreach (var (name, _, _, rates) in contenders)
            Figures.Add($"{keys:N0} keys", name, ("rate", "million/s", rates.Skip(1)));
    }

    public static async Task<Counts> CountAsync(
        ClusterStreams streams, StreamOutputs counts, Func<StreamStatus, bool> isDone, CancellationToken cancellationToken)
    {
        await using var stream = await MeasuredStream.StartAsync(counts, cancellationToken);
        await stream.WaitAsync(isDone);
        return new Counts(await streams.ReadViewAsync<KeyValuePair<long, long>>(Clicks.View, cancellationToken));
    }

    private static async Task<Counts> DataflowAsync(int keys)
    {
        var (counts, options) = (new Counts(), new ExecutionDataflowBlockOptions { SingleProducerConstrained = true });
        var (make, count) = (
            new TransformBlock<long, Click>(number => Clicks.Of(number, keys), options),
            new ActionBlock<Click>(click => Add(counts, click), options));
        make.LinkTo(count, new DataflowLinkOptions { PropagateCompletion = true });
        for (var number = 0; number < PeerEvents; number++)
            make.Post(number);

        make.Complete();
        await count.Completion;
        return counts;
    }

    private static Counts Expected(long events, int keys) =>
        Enumerable.Sequence(0, events - 1, 1).Select(number => Clicks.Of(number, keys)).Where(click => click.Key < Clicks.ComparedKeys)
            .Aggregate(new Counts(), Add);

    private static Counts Add(Counts counts, Click click)
    {
        System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(counts, click.Key, out _)++;
        return counts;
    }
}
