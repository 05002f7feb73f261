using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Events that wait for the watermark, as one sorted run for each epoch. Equal times keep their order of arrival. A record is the time,
/// the length of the rest, the time's kind, the key after its length, and the event.
/// </summary>
internal sealed class WaitingEvents
{
    private readonly PriorityQueue<RowReader, (long Time, long Run)> _runs = new();
    private readonly List<(long Time, ArraySegment<byte> Bytes)> _arrived = [];
    private long _nextRun;
    private long _firstUnstored;

    public long Count { get; private set; }

    public void Add(byte[] block) => Add(block, null, long.MinValue);

    /// <summary>Makes a run of the events that were added.</summary>
    public void Sort()
    {
        var (run, length) = (new byte[_arrived.Sum(record => record.Bytes.Count)], 0);
        var isSorted = _arrived.Zip(_arrived.Skip(1)).All(pair => pair.First.Time <= pair.Second.Time);
        foreach (var (_, bytes) in isSorted ? _arrived.AsEnumerable() : _arrived.OrderBy(record => record.Time))
        {
            bytes.CopyTo(run, length);
            length += bytes.Count;
        }

        Count += _arrived.Count;
        _arrived.Clear();
        Enqueue(RowReader.Over(run), _nextRun++);
    }

    /// <summary>Removes the events up to a watermark. The action gets each time, and reads the record from its kind on.</summary>
    public void Take(long watermark, Action<long, RowReader> take)
    {
        for (; _runs.TryPeek(out var run, out var first) && first.Time <= watermark; Count--)
        {
            _runs.Dequeue();
            run.Position += sizeof(long);
            run.ReadCount();
            take(first.Time, run);
            Enqueue(run, first.Run);
        }
    }

    /// <summary>Returns all waiting events, or the new ones. Removals are not stored, since they follow from the watermark.</summary>
    public ReadOnlySpan<byte> Seal(bool isWhole)
    {
        var stored = new RowWriter();
        var runs = _runs.UnorderedItems.Where(run => isWhole || run.Priority.Run >= _firstUnstored);
        foreach (var (run, _) in runs.OrderBy(run => run.Priority.Run))
        {
            var position = run.Position;
            stored.Write(run.ReadRest());
            run.Position = position;
        }

        _firstUnstored = _nextRun;
        return stored.Written;
    }

    public void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
        Add(stored, isOwn, watermark);
        Sort();
        _firstUnstored = _nextRun;
    }

    private void Add(byte[] block, Func<int, bool>? isOwn, long after)
    {
        for (var reader = RowReader.Over(block); !reader.IsAtEnd;)
        {
            var (start, time) = (reader.Position, (long)reader.ReadWord(sizeof(long)));
            var end = reader.ReadCount() + reader.Position;
            reader.ReadByte();
            if (time > after && (isOwn is null || isOwn(KeyGroups.Of(reader.Read(reader.ReadCount())))))
            {
                _arrived.Add((time, new(block, start, end - start)));
            }

            reader.Position = end;
        }
    }

    private void Enqueue(RowReader run, long number)
    {
        if (!run.IsAtEnd)
        {
            _runs.Enqueue(run, ((long)run.ReadWord(sizeof(long)), number));
            run.Position -= sizeof(long);
        }
    }
}
