using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Streams store these numbers.</summary>
internal enum SegmentKind : byte
{
    /// <summary>Partial rows, in a file of the worker's. The time is the first end of a window, in Unix microseconds.</summary>
    Partial,

    /// <summary>The silo's result as the sink has it, in JSON lines. The time identifies the joined tables.</summary>
    Published,

    /// <summary>Final rows for the view, in JSON lines. They expire at the time, in ticks.</summary>
    Kept,

    /// <summary>A placeholder for kept rows that exceeded the limit. It lasts until the last of them would have expired.</summary>
    Dropped,

    /// <summary>See <see cref="SqlSegment.Spread"/>.</summary>
    Spread,

    /// <summary>Rows on their way to another silo. They are never stored.</summary>
    Block,

    /// <summary>Events that had no match in a joined table, in JSON lines. The time is at least that of the latest, in ticks.</summary>
    Waiting,
}

/// <summary>An immutable part of a SQL stream's state.</summary>
internal sealed record SqlSegment(SegmentKind Kind, byte[] Bytes, long Rows = 0, long Time = long.MaxValue)
{
    /// <summary>The number that <see cref="Spread"/> is stored as. No other segment has it.</summary>
    private const int SpreadNumber = 1 << 24;

    /// <summary>Marks a state that has only some of the keys.</summary>
    public static SqlSegment Spread { get; } = new(SegmentKind.Spread, []);

    /// <summary>Writes a state. A segment that the state before it had is written as its number there, from 1.</summary>
    public static byte[] Write(SqlSegment[] state, SqlSegment[] before)
    {
        var (writer, pieces) = (new RowWriter(), new List<byte[]>());
        writer.WriteCount(state.Length);
        foreach (var segment in state)
        {
            var known = segment == Spread ? SpreadNumber : Array.IndexOf(before, segment) + 1;
            writer.WriteCount(known);
            if (known == 0)
            {
                writer.Write((byte)segment.Kind);
                writer.WriteCount(segment.Bytes.Length);
                pieces.AddRange(writer.Written.ToArray(), segment.Bytes);
                writer.Length = 0;
                writer.WriteWord((ulong)segment.Rows, sizeof(long));
                writer.WriteWord((ulong)segment.Time, sizeof(long));
            }
        }

        pieces.Add(writer.Written.ToArray());
        return StoredSections.Join(pieces);
    }

    public static SqlSegment[] Read(byte[] stored, SqlSegment[] before)
    {
        var reader = RowReader.Over(stored);
        var state = new SqlSegment[reader.ReadCount()];
        for (var i = 0; i < state.Length; i++)
        {
            state[i] = reader.ReadCount() switch
            {
                0 => new SqlSegment(
                    (SegmentKind)reader.ReadByte(), reader.Read(reader.ReadCount()).ToArray(), (long)reader.ReadWord(sizeof(long)),
                    (long)reader.ReadWord(sizeof(long))),
                SpreadNumber => Spread,
                var known => before[known - 1],
            };
        }

        return state;
    }
}
