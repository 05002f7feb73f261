using System.Buffers.Binary;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>A half-open interval of event time, in ticks. It prefixes the key of each pair.</summary>
/// <param name="Start">The first tick.</param>
/// <param name="End">The tick after the last one.</param>
/// <param name="Kind">The kind of the events' times.</param>
/// <param name="Merges">Whether it is a session, which merges with overlapping sessions of the same key.</param>
/// <param name="HasRows">Whether its pairs hold the original events of <see cref="Stragglers"/>.</param>
/// <param name="Use">The purpose of its pairs.</param>
/// <param name="IsRemoved">Whether its stored pairs remove the earlier ones with their keys.</param>
internal readonly record struct TimeWindow(
    long Start, long End, DateTimeKind Kind = DateTimeKind.Unspecified, bool Merges = false, bool HasRows = false,
    PairUse Use = PairUse.Results, bool IsRemoved = false)
{
    /// <summary>The serialized size of a window.</summary>
    public const int Bytes = 1 + (2 * sizeof(long));

    private const byte MergesFlag = 4;
    private const byte RowsFlag = 8;
    private const byte RemovedFlag = 16;
    private const int UseShift = 5;

    /// <summary>The window of running groups. It never closes, and each epoch emits its changes.</summary>
    public static TimeWindow Forever { get; } = new(0, long.MaxValue);

    public bool IsForever => End == long.MaxValue;

    /// <summary>The watermark at which its pairs leave the state.</summary>
    public long ClosesAt => Use == PairUse.Step ? Start : End;

    public DateTime StartTime => new(Start, Kind);

    public DateTime EndTime => new(End, Kind);

    public static TimeWindow Read(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadInt64BigEndian(from[1..]),
        BinaryPrimitives.ReadInt64BigEndian(from[(1 + sizeof(long))..]),
        (DateTimeKind)(from[0] & 3),
        (from[0] & MergesFlag) != 0,
        (from[0] & RowsFlag) != 0,
        (PairUse)(from[0] >> UseShift),
        (from[0] & RemovedFlag) != 0);

    public void Write(RowWriter to)
    {
        var flags = (Merges ? MergesFlag : 0) | (HasRows ? RowsFlag : 0) | (IsRemoved ? RemovedFlag : 0);
        to.Write((byte)((int)Kind | flags | ((int)Use << UseShift)));
        to.WriteWord((ulong)Start, sizeof(long));
        to.WriteWord((ulong)End, sizeof(long));
    }

    public bool Overlaps(TimeWindow other) => Start < other.End && other.Start < End;

    /// <summary>Returns the window that covers both. If their time kinds differ, the result is UTC.</summary>
    public TimeWindow With(TimeWindow other) => this with
    {
        Start = Math.Min(Start, other.Start),
        End = Math.Max(End, other.End),
        Kind = Kind == other.Kind ? Kind : DateTimeKind.Utc,
    };
}

/// <summary>The purpose of a window's pairs. The numeric values are persisted.</summary>
internal enum PairUse : byte
{
    /// <summary>The pairs from which the operator computes its results.</summary>
    Results = 0,

    /// <summary>All changing rows that a top ranks.</summary>
    Candidates = 1,

    /// <summary>The updates to expiring groups during one step of event time. See <see cref="GroupExpiry"/>.</summary>
    Step = 2,

    /// <summary>When each expiring group last had an event, in event time.</summary>
    EventTimes = 3,

    /// <summary>When each expiring group last had an event, by the silo's clock.</summary>
    ClockTimes = 4,
}
