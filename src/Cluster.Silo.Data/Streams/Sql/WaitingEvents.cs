using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Keeps the events that a join with a table has dropped, and joins them again when the table has changed.</summary>
internal sealed class WaitingEvents
{
    /// <summary>A larger segment is not joined with the next one, which would store it again.</summary>
    private const int SmallBytes = 256 << 10;

    /// <summary>The tables with which a segment was last tried. Noting that in the segment would store it again.</summary>
    private readonly ConditionalWeakTable<SqlSegment, StrongBox<long>> _tried = [];

    /// <summary>Tells a block of such events from a file of partial rows, and from result lines.</summary>
    private static ReadOnlySpan<byte> Mark => "cluster waiting\n"u8;

    public static bool IsBlock(byte[] block) => block.AsSpan().StartsWith(Mark);

    /// <summary>Makes the block that carries some events to the silo that keeps them. Returns null if there are none.</summary>
    /// <param name="lines">A batch of events.</param>
    /// <param name="unmatched">The result of <see cref="Silo.Sql.Planning.UnmatchedEvents"/> for them.</param>
    /// <param name="stamp">Identifies the tables that they were joined with.</param>
    /// <param name="time">The highest event time of the batch, in ticks.</param>
    public static byte[]? BlockOf(ReadOnlySpan<byte> lines, byte[] unmatched, long stamp, long time)
    {
        if (JsonSerializer.Deserialize<Dictionary<string, int[]?>>(unmatched)!.Values.Single() is not { } indexes)
            return null;

        using var block = new MemoryStream();
        block.Write(Mark);
        block.Write(BitConverter.GetBytes(stamp));
        block.Write(BitConverter.GetBytes(time));
        for (var (index, next) = (0, 0); next < indexes.Length; index++)
        {
            var length = lines.IndexOf((byte)'\n') + 1;
            if (index == indexes[next])
            {
                block.Write(lines[..length]);
                next++;
            }

            lines = lines[length..];
        }

        return block.ToArray();
    }

    public SqlSegment SegmentOf(byte[] block) => SegmentOf(
        block[(Mark.Length + (2 * sizeof(long)))..], stamp: BitConverter.ToInt64(block, Mark.Length),
        time: BitConverter.ToInt64(block, Mark.Length + sizeof(long)));

    public bool IsDue(SqlSegment segment, long stamp) => segment.Kind == SegmentKind.Waiting && TriedWith(segment) != stamp;

    /// <summary>Joins the events that have not met these tables. Returns those that still wait, and the rows of the others.</summary>
    public async Task<(List<SqlSegment> Waiting, List<byte[]> Blocks)> RetryAsync(
        IEnumerable<SqlSegment> segments, long stamp, Func<SqlSegment, Task<PartialBlock>> join)
    {
        var (waiting, blocks) = (new List<SqlSegment>(), new List<byte[]>());
        foreach (var segment in segments)
        {
            var joined = IsDue(segment, stamp) ? await join(segment) : null;
            var rest = joined?.Waiting is { } block ? SegmentOf(block) : null;
            if (joined is null || rest?.Rows == segment.Rows)
            {
                _tried.AddOrUpdate(segment, new(stamp));
                waiting.Add(segment);
            }
            else
            {
                blocks.Add(joined.Bytes);
                waiting.AddRange(rest is null ? [] : [rest]);
            }
        }

        return (waiting, blocks);
    }

    /// <summary>Returns the same events in few segments.</summary>
    public List<SqlSegment> Compact(IEnumerable<SqlSegment> segments)
    {
        var kept = new List<SqlSegment>();
        foreach (var segment in segments)
        {
            kept.Add(segment);
            while (kept is [.., var older, var newer] && MayJoin(older, newer))
            {
                kept.RemoveAt(kept.Count - 1);
                kept[^1] = SegmentOf([.. older.Bytes, .. newer.Bytes], TriedWith(newer), Math.Max(older.Time, newer.Time));
            }
        }

        return kept;
    }

    private SqlSegment SegmentOf(byte[] lines, long stamp, long time)
    {
        var segment = new SqlSegment(SegmentKind.Waiting, lines, lines.AsSpan().Count((byte)'\n'), time);
        _tried.Add(segment, new(stamp));
        return segment;
    }

    private bool MayJoin(SqlSegment older, SqlSegment newer) =>
        TriedWith(older) == TriedWith(newer) && older.Bytes.Length <= Math.Min(SmallBytes, 2 * newer.Bytes.Length)
        && newer.Bytes.Length <= SmallBytes;

    private long TriedWith(SqlSegment segment) => _tried.TryGetValue(segment, out var stamp) ? stamp.Value : 0;
}
