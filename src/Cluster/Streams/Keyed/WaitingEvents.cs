using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Events that wait for the watermark, as one sorted run for each block. Equal times are in the order of their stamps, or else of their
/// arrival. A record is the time, the length of the rest, the time's kind, the key after its length, and the event.
/// </summary>
internal sealed class WaitingEvents
{
    private readonly PriorityQueue<Run, Rank> _runs = new();
    private readonly List<Rank> _records = [];
    private long _nextRun;
    private long _firstUnstored;

    public long Count { get; private set; }

    public void Add(byte[] block, byte[]? stamps) => Add(block, stamps, null, long.MinValue);

    /// <summary>Removes the events up to a watermark. The action gets each time and stamp, and a reader positioned at the kind.</summary>
    public void Take(long watermark, Action<long, ArraySegment<byte>, RowReader> take)
    {
        for (; _runs.TryPeek(out var run, out var first) && first.Time <= watermark; Count--)
        {
            run.Records.Position += sizeof(long);
            run.Records.ReadCount();
            take(first.Time, first.Stamp, run.Records);
            _ = --run.Count == 0 ? _runs.Dequeue() : _runs.DequeueEnqueue(run, run.NextRank(first.Number));
        }
    }

    /// <summary>
    /// Returns the size and the bytes of all waiting events, or of the new ones, and then a tail. Removals are not stored, since they
    /// follow from the watermark. Their stamps go to a writer of their own.
    /// </summary>
    public byte[] Seal(bool isWhole, ReadOnlySpan<byte> tail, RowWriter? stamps)
    {
        var runs = _runs.UnorderedItems.Where(run => isWhole || run.Priority.Number >= _firstUnstored)
            .OrderBy(run => run.Priority.Number).ToList();
        var (head, size) = (new RowWriter(), runs.Sum(run => run.Element.Records.Rest.Length));
        head.WriteCount(size);
        using var stored = new MemoryStream(checked(head.Length + size + tail.Length));
        stored.Write(head.Written);
        runs.ForEach(run => stored.Write(run.Element.Records.Rest));
        stored.Write(tail);
        if (stamps is not null)
            runs.ForEach(run => run.Element.WriteStamps(stamps, run.Priority.Stamp));

        _firstUnstored = _nextRun;
        return stored.GetBuffer();
    }

    public void Load(byte[] stored, byte[]? stamps, Func<int, bool> isOwn, long watermark)
    {
        Add(stored, stamps, isOwn, watermark);
        _firstUnstored = _nextRun;
    }

    private void Add(byte[] block, byte[]? stamps, Func<int, bool>? isOwn, long after)
    {
        var (reader, list, length, isSorted) = (RowReader.Over(block), StampList.Over(stamps), 0, true);
        for (_records.Clear(); !reader.IsAtEnd;)
        {
            var (start, time) = (reader.Position, (long)reader.ReadWord(sizeof(long)));
            var end = reader.ReadCount() + reader.Position;
            var rank = new Rank(time, start, list?.Next() ?? default);
            reader.ReadByte();
            if (time > after && (isOwn is null || isOwn(KeyGroups.Of(reader.Read(reader.ReadCount())))))
            {
                isSorted &= _records.Count == 0 || _records[^1].CompareTo(rank) < 0;
                _records.Add(rank);
                length += end - start;
            }

            reader.Position = end;
        }

        if (length > 0)
        {
            var run = isSorted && length == block.Length ? new Run(block, stamps, _records.Count) : Sorted(block, length, list is not null);
            _runs.Enqueue(run, run.NextRank(_nextRun++));
            Count += _records.Count;
        }
    }

    private Run Sorted(byte[] block, int length, bool hasStamps)
    {
        _records.Sort();
        var (reader, sorted, written) = (RowReader.Over(block), new byte[length], 0);
        var stamps = hasStamps ? new RowWriter() : null;
        foreach (var (_, start, stamp) in _records)
        {
            reader.Position = (int)start + sizeof(long);
            var record = block.AsSpan((int)start..(reader.ReadCount() + reader.Position));
            record.CopyTo(sorted.AsSpan(written));
            written += record.Length;
            if (stamps is not null)
                StampList.Write(stamps, stamp);
        }

        return new Run(sorted, stamps?.Written.ToArray(), _records.Count);
    }

    /// <summary>A time, and what breaks ties: a stamp, and the number of a run or the offset of a record in its block.</summary>
    private readonly record struct Rank(long Time, long Number, ArraySegment<byte> Stamp) : IComparable<Rank>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public int CompareTo(Rank other) => Time == other.Time ? BreakTie(other) : Time < other.Time ? -1 : 1;

        private int BreakTie(in Rank other) =>
            Stamp.Count > 0 && other.Stamp.Count > 0 && Stamp.AsSpan().SequenceCompareTo(other.Stamp.AsSpan()) is not 0 and var order
                ? order
                : Number.CompareTo(other.Number);
    }

    /// <summary>Sorted records. The stamp of the first one has already been read into the run's rank.</summary>
    private sealed class Run(byte[] records, byte[]? stamps, int count)
    {
        private readonly StampList? _stamps = StampList.Over(stamps);

        public RowReader Records { get; } = RowReader.Over(records);

        public int Count { get; set; } = count;

        public Rank NextRank(long number) => new(BinaryPrimitives.ReadInt64BigEndian(Records.Rest), number, _stamps?.Next() ?? default);

        public void WriteStamps(RowWriter to, ArraySegment<byte> first)
        {
            StampList.Write(to, first);
            _stamps?.CopyRestTo(to);
            for (var i = 1; _stamps is null && i < Count; i++)
                StampList.Write(to, []);
        }
    }
}
