using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Testing;

namespace Cluster.Tests.Streams.Joins;

/// <summary>Two inputs that a test appends to, and a stream in memory that joins them.</summary>
public abstract class JoinTestBase
{
    private protected static readonly DateTime Noon = new(2025, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    private protected JoinTestBase() => (Left, Right) = (Events.Add<Mark>(Lefts), Events.Add<Mark>(Rights));

    private protected SimulatedEvents Events { get; } = new();

    private protected List<Mark> Lefts { get; } = [];

    private protected List<Mark> Rights { get; } = [];

    private protected EventStream<Mark> Left { get; }

    private protected EventStream<Mark> Right { get; }

    private protected SteppedStream Stream { get; private set; } = null!;

    /// <summary>All results so far, sorted.</summary>
    private protected string Results => string.Join(' ', Events.ResultsOf<string>(0).Order(StringComparer.Ordinal));

    private protected static Node DeadLetters => EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new NodeParts([], []));

    private protected static string? KeyOf(Mark mark) => mark.Key;

    private protected static string Pair(Mark left, Mark? right) => $"{left.Key}{left.Second}:{right?.Second}";

    private protected static TimeSpan Seconds(int count) => TimeSpan.FromSeconds(count);

    private protected static EventStream<Mark> Timed(EventStream<Mark> marks, Idleness? idleness = null, int lateness = 0) =>
        marks.WithTime(mark => Noon.AddSeconds(mark.Second), Seconds(lateness), idleness ?? Idleness.Never);

    /// <summary>Starts the stream, and runs it until it has read its tables.</summary>
    private protected void Start(EventStream<string> joined, params Node[] others)
    {
        Stream = new(Events, [SteppedStream.Output(joined), .. others]);
        Stream.Run(2, seconds: 0);
    }

    /// <summary>Appends to the inputs, and runs enough epochs to reload the tables and move the watermark.</summary>
    private protected void Add(Mark[] lefts, Mark[] rights)
    {
        Lefts.AddRange(lefts);
        Rights.AddRange(rights);
        Stream.Run(5, seconds: 0);
    }
}

internal sealed record Mark(string? Key, int Second, bool IsDeleted = false);
