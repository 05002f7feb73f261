using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Streams store these numbers.</summary>
internal enum SegmentKind : byte
{
    /// <summary>Partial rows, in a file of the worker's. The time is the first end of a window, in Unix microseconds.</summary>
    Partial,

    /// <summary>The whole result as the sink has it, in JSON lines. The time counts the refreshes of the joined tables.</summary>
    Published,

    /// <summary>Final rows for the view, in JSON lines. They expire at the time, in ticks.</summary>
    Kept,

    /// <summary>Stands for kept rows that were too many, until the last of them would have expired.</summary>
    Dropped,
}

/// <summary>An immutable part of a SQL stream's state.</summary>
internal sealed record SqlSegment(SegmentKind Kind, byte[] Bytes, long Rows = 0, long Time = long.MaxValue)
{
    /// <summary>Writes a state. A segment that the state before it had is written as its number there, from 1.</summary>
    public static byte[] Write(SqlSegment[] state, SqlSegment[] before)
    {
        // The segments bypass the writer, whose growing buffer would take several times their size.
        var (writer, pieces) = (new RowWriter(), new List<byte[]>());
        writer.WriteCount(state.Length);
        foreach (var segment in state)
        {
            var known = Array.IndexOf(before, segment) + 1;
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
        var (stored, at) = (new byte[pieces.Sum(piece => piece.Length)], 0);
        foreach (var piece in pieces)
        {
            piece.CopyTo(stored, at);
            at += piece.Length;
        }

        return stored;
    }

    public static SqlSegment[] Read(byte[] stored, SqlSegment[] before)
    {
        var reader = RowReader.Over(stored);
        var state = new SqlSegment[reader.ReadCount()];
        for (var i = 0; i < state.Length; i++)
        {
            state[i] = reader.ReadCount() is > 0 and var known ? before[known - 1] : new SqlSegment(
                (SegmentKind)reader.ReadByte(), reader.Read(reader.ReadCount()).ToArray(), (long)reader.ReadWord(sizeof(long)),
                (long)reader.ReadWord(sizeof(long)));
        }

        return state;
    }
}
