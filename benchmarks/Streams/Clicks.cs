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

    /// <summary>An event whose key is as good as random.</summary>
    public static Click Of(long number, int keys)
    {
        var mixed = (ulong)number * 0x9E3779B97F4A7C15;
        mixed = (mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93;
        return new Click((long)(((mixed >> 32) * (uint)keys) >> 32), number);
    }

    public static StreamOutputs Counted(ClusterStreams streams, long events, int keys) => streams.From(new NumberSequence(events))
        .Select(number => Of(number, keys)).Select(click => click.Key).CountByKey().Where(count => count.Key < ComparedKeys).ToView(View);

    public static StreamOutputs Pushed(ClusterStreams streams) =>
        streams.From(new PushedEvents<Click>()).Select(click => click.Key).CountByKey().ToView(View, latest: true);
}
