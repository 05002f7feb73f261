using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Events that wait for the watermark, as one sorted run for each block. Equal times keep their order of arrival. A record is the time,
/// the length of the rest, the time's kind, the key after its length, and the event.
/// </summary>
internal sealed class WaitingEvents
{
    private readonly PriorityQueue<RowReader, Rank> _runs = new();
    private readonly List<Rank> _records = [];
    private long _nextRun;
    private long _firstUnstored;

    public long Count { get; private set; }

    public void Add(byte[] block) => Add(block, null, long.MinValue);

    /// <summary>Removes the events up to a watermark. The action gets each time, and reads the record from its kind on.</summary>
    public void Take(long watermark, Action<long, RowReader> take)
    {
        for (; _runs.TryPeek(out var run, out var first) && first.Time <= watermark; Count--)
        {
            run.Position += sizeof(long);
            run.ReadCount();
            take(first.Time, run);
            _ = run.IsAtEnd ? _runs.Dequeue() : _runs.DequeueEnqueue(run, new(TimeOf(run), first.Number));
        }
    }

    /// <summary>
    /// Returns the size and the bytes of all waiting events, or of the new ones, and then a tail. Removals are not stored, since they
    /// follow from the watermark.
    /// </summary>
    public byte[] Seal(bool isWhole, ReadOnlySpan<byte> tail)
    {
        var runs = _runs.UnorderedItems.Where(run => isWhole || run.Priority.Number >= _firstUnstored)
            .OrderBy(run => run.Priority.Number).Select(run => run.Element).ToList();
        var (head, size) = (new RowWriter(), runs.Sum(run => run.Rest.Length));
        head.WriteCount(size);
        using var stored = new MemoryStream(checked(head.Length + size + tail.Length));
        stored.Write(head.Written);
        runs.ForEach(run => stored.Write(run.Rest));
        stored.Write(tail);
        _firstUnstored = _nextRun;
        return stored.GetBuffer();
    }

    public void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
        Add(stored, isOwn, watermark);
        _firstUnstored = _nextRun;
    }

    private static long TimeOf(RowReader run)
    {
        var time = (long)run.ReadWord(sizeof(long));
        run.Position -= sizeof(long);
        return time;
    }

    private void Add(byte[] block, Func<int, bool>? isOwn, long after)
    {
        var (reader, length, isSorted) = (RowReader.Over(block), 0, true);
        for (_records.Clear(); !reader.IsAtEnd;)
        {
            var (start, time) = (reader.Position, (long)reader.ReadWord(sizeof(long)));
            var end = reader.ReadCount() + reader.Position;
            reader.ReadByte();
            if (time > after && (isOwn is null || isOwn(KeyGroups.Of(reader.Read(reader.ReadCount())))))
            {
                isSorted &= _records.Count == 0 || _records[^1].Time <= time;
                _records.Add(new(time, start));
                length += end - start;
            }

            reader.Position = end;
        }

        if (length > 0)
        {
            var run = RowReader.Over(isSorted && length == block.Length ? block : Sorted(block, length));
            _runs.Enqueue(run, new(TimeOf(run), _nextRun++));
            Count += _records.Count;
        }
    }

    private byte[] Sorted(byte[] block, int length)
    {
        _records.Sort();
        var (reader, sorted, written) = (RowReader.Over(block), new byte[length], 0);
        foreach (var (_, start) in _records)
        {
            reader.Position = (int)start + sizeof(long);
            var record = block.AsSpan((int)start..(reader.ReadCount() + reader.Position));
            record.CopyTo(sorted.AsSpan(written));
            written += record.Length;
        }

        return sorted;
    }

    /// <summary>A time, and a number that breaks ties: that of a run, or the offset of a record in its block.</summary>
    private readonly record struct Rank(long Time, long Number) : IComparable<Rank>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public int CompareTo(Rank other) => Time == other.Time ? Number.CompareTo(other.Number) : Time < other.Time ? -1 : 1;
    }
}
