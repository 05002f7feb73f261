using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Reads the stamps of a block's records. They travel and are stored beside the block. An entry is the offset of its record, which only an
/// <see cref="OrderedInbox"/> needs, and the stamp after its length.
/// </summary>
internal sealed class StampList(byte[] bytes)
{
    private readonly byte[] _bytes = bytes;
    private readonly RowReader _reader = RowReader.Over(bytes);

    public bool IsAtEnd => _reader.IsAtEnd;

    public static StampList? Over(byte[]? bytes) => bytes is null ? null : new(bytes);

    public static void Write(RowWriter to, ReadOnlySpan<byte> stamp, int offset = 0)
    {
        to.WriteCount(offset);
        to.WriteCount(stamp.Length);
        to.Write(stamp);
    }

    /// <summary>Sorts the records of several lists by merging their ascending runs. Most lists are one such run.</summary>
    public static IEnumerable<StampedRecord> Merge(IEnumerable<byte[]> lists)
    {
        var runs = new PriorityQueue<StampList, StampedRecord>();
        var index = 0;
        foreach (var (block, list) in lists.Index())
        {
            StampedRecord? last = null;
            for (var scan = new StampList(list); !scan.IsAtEnd;)
            {
                var record = scan.NextRecord(block, index++);
                if (last is null || record.CompareTo(last.Value) < 0)
                    runs.Enqueue(scan.Copy(), record);

                last = record;
            }
        }

        while (runs.TryPeek(out var run, out var first))
        {
            yield return first;
            _ = !run.IsAtEnd && run.NextRecord(first.Block, first.Index + 1) is var next && next.CompareTo(first) > 0
                ? runs.DequeueEnqueue(run, next)
                : runs.Dequeue();
        }
    }

    public ArraySegment<byte> Next()
    {
        _reader.ReadCount();
        var length = _reader.Read(_reader.ReadCount()).Length;
        return new(_bytes, _reader.Position - length, length);
    }

    /// <summary>Appends the entries that have not been read.</summary>
    public void CopyRestTo(RowWriter to) => to.Write(_reader.Rest);

    private StampList Copy()
    {
        var copy = new StampList(_bytes);
        copy._reader.Position = _reader.Position;
        return copy;
    }

    private StampedRecord NextRecord(int block, int index)
    {
        var (start, stamp) = (PeekOffset(), Next());
        return new(block, index, IsAtEnd ? start.. : start..PeekOffset(), stamp);
    }

    private int PeekOffset()
    {
        var (position, offset) = (_reader.Position, _reader.ReadCount());
        _reader.Position = position;
        return offset;
    }
}

/// <summary>A record's block, its number among the records of all blocks, its bytes in the block, and its stamp.</summary>
internal readonly record struct StampedRecord(int Block, int Index, Range Bytes, ArraySegment<byte> Stamp) : IComparable<StampedRecord>
{
    public int CompareTo(StampedRecord other) =>
        Stamp.AsSpan().SequenceCompareTo(other.Stamp.AsSpan()) is not 0 and var order ? order : Index.CompareTo(other.Index);
}
