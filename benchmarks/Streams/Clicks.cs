using Cluster.Streams;

namespace Cluster.Benchmarks.Streams;

/// <summary>An event of 16 bytes.</summary>
public readonly record struct Click(long Key, long Time);

/// <summary>The streams that are measured. The silos load them without the libraries of the benchmarks.</summary>
public static class Clicks
{
    public const string View = "counts";

    /// <summary>The counts of the keys below this are compared.</summary>
    public const int ComparedKeys = 100;

    /// <summary>The number of keys that <see cref="Expiring"/> generates for each pushed number.</summary>
    public const int NewKeys = 20_000;

    private const int LastEvents = 100;

    /// <summary>Creates an event with a pseudorandom key.</summary>
    public static Click Of(long number, int keys)
    {
        var mixed = (ulong)number * 0x9E3779B97F4A7C15;
        mixed = (mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93;
        return new Click((long)(((mixed >> 32) * (uint)keys) >> 32), number);
    }

    public static StreamOutputs Counted(ClusterStreams streams, long events, int keys) => streams.From(new NumberSequence(events))
        .Select(number => Of(number, keys)).Select(click => click.Key).CountByKey().Where(count => count.Key < ComparedKeys).ToView(View);

    /// <summary>The same counts, from a function with keyed state.</summary>
    public static StreamOutputs Processed(ClusterStreams streams, long events, int keys) =>
        Processed(streams.From(new NumberSequence(events)).Select(number => Of(number, keys)));

    /// <summary>The same counts in event-time order. Trailing events with another key move the watermark past the counted ones.</summary>
    public static StreamOutputs ProcessedInOrder(ClusterStreams streams, long events, int keys) => Processed(
        streams.From(new NumberSequence(events + LastEvents)).Select(number => number < events ? Of(number, keys) : new Click(keys, number))
            .WithTime(click => DateTime.UnixEpoch.AddTicks(click.Time), TimeSpan.Zero, Idleness.Never));

    public static StreamOutputs Processed(EventStream<Click> clicks) => clicks.KeyBy(click => click.Key)
        .Process<long, KeyValuePair<long, long>>((click, key) =>
        {
            key.State++;
            if (click.Key < ComparedKeys)
                key.Emit(new(click.Key, key.State));
        })
        .GroupBy(count => count.Key).Select(g => KeyValuePair.Create(g.Key, g.Max(count => count.Value))).ToView(View);

    public static StreamOutputs Expiring(ClusterStreams streams) => streams.From(new PushedEvents<long>())
        .SelectMany(number => Enumerable.Sequence(number * NewKeys, ((number + 1) * NewKeys) - 1, 1))
        .DistinctBy(key => key, TimeSpan.FromSeconds(10)).Select(key => key % ComparedKeys).CountByKey().ToView(View);

    public static StreamOutputs Pushed(ClusterStreams streams) =>
        streams.From(new PushedEvents<Click>()).Select(click => click.Key).CountByKey().ToView(View, latest: true);
}
