using System.Buffers.Binary;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>A span of event time in ticks, from its start up to its end. It stands before the key of each pair.</summary>
/// <param name="Start">The first tick.</param>
/// <param name="End">The tick after the last one.</param>
/// <param name="Kind">The kind of the events' times.</param>
/// <param name="Merges">Whether it is a session, which grows together with those of its key that it overlaps.</param>
/// <param name="HasRows">Whether its pairs are the events themselves, of <see cref="Stragglers"/>.</param>
internal readonly record struct TimeWindow(
    long Start, long End, DateTimeKind Kind = DateTimeKind.Unspecified, bool Merges = false, bool HasRows = false)
{
    /// <summary>How many bytes a window has.</summary>
    public const int Bytes = 1 + (2 * sizeof(long));

    private const byte MergesFlag = 4;
    private const byte RowsFlag = 8;

    /// <summary>For what is counted without end. It never closes; each epoch yields what has changed in it.</summary>
    public static TimeWindow Forever { get; } = new(0, long.MaxValue);

    public bool IsForever => End == long.MaxValue;

    public DateTime StartTime => new(Start, Kind);

    public DateTime EndTime => new(End, Kind);

    public static TimeWindow Read(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadInt64BigEndian(from[1..]),
        BinaryPrimitives.ReadInt64BigEndian(from[(1 + sizeof(long))..]),
        (DateTimeKind)(from[0] & 3),
        (from[0] & MergesFlag) != 0,
        (from[0] & RowsFlag) != 0);

    public void Write(RowWriter to)
    {
        to.Write((byte)((int)Kind | (Merges ? MergesFlag : 0) | (HasRows ? RowsFlag : 0)));
        to.WriteWord((ulong)Start, sizeof(long));
        to.WriteWord((ulong)End, sizeof(long));
    }

    public bool Overlaps(TimeWindow other) => Start < other.End && other.Start < End;

    /// <summary>The window that covers both. Times without a kind count as UTC beside others.</summary>
    public TimeWindow With(TimeWindow other) => this with
    {
        Start = Math.Min(Start, other.Start),
        End = Math.Max(End, other.End),
        Kind = Kind == other.Kind ? Kind : DateTimeKind.Utc,
    };
}
