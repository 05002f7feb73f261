using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The folded pairs of one window, with undo logs of the open epoch and the last sealed one.</summary>
internal sealed class WindowPairs(IGatheringNode node, TimeWindow window)
{
    private readonly PairTable _pairs = new();

    // A running group with aggregates has several pairs, which are chained: the group has its last pair's index plus one, and each pair
    // that of the one before.
    private readonly PairTable? _groups = window.IsForever && !node.Sums ? new() : null;
    private readonly List<int> _earlier = [];
    private UndoLog _open = new();
    private UndoLog _sealed = new();
    private int _stamp = 1;

    public TimeWindow Window { get; set; } = window;

    public int Count => _pairs.Count;

    public void Fold(PairBatch batch)
    {
        _pairs.Prefetch(batch);
        for (var i = 0; i < batch.Count; i++)
        {
            Fold(batch.KeyOf(i), batch.ValueOf(i));
        }
    }

    /// <summary>The same sums and open epoch, without the pairs that were zero before it and still are.</summary>
    public WindowPairs WithoutZeros()
    {
        var (kept, before) = (new WindowPairs(node, Window), Values());
        var count = _open.Undo(before);
        foreach (var index in All(count).Where(index => before[index] != 0))
        {
            kept._pairs.ValueOf(kept.FindOrAdd(_pairs.KeyOf(index), out _)) = before[index];
        }

        kept._open.Count = kept._sealed.Count = kept.Count;
        foreach (var index in Changed())
        {
            kept.Fold(_pairs.KeyOf(index), _pairs.ValueOf(index) - (index < count ? before[index] : 0));
        }

        return kept;
    }

    /// <summary>Sets committed values, before anything is folded.</summary>
    public void Load(PairBatch batch)
    {
        _pairs.Prefetch(batch);
        for (var i = 0; i < batch.Count; i++)
        {
            _pairs.ValueOf(FindOrAdd(batch.KeyOf(i), out _)) = batch.ValueOf(i);
        }

        _open.Count = _sealed.Count = Count;
    }

    public void Seal()
    {
        (_sealed, _open) = (_open, _sealed);
        _open.Old.Clear();
        _open.Count = Count;
        _stamp++;
    }

    /// <summary>Writes the pairs that the open epoch has changed or added, or all.</summary>
    public void WriteChanges(PairBlockWriter to, bool isWhole) => Write(to, isWhole ? All(Count) : Changed());

    public void WriteSorted(PairBlockWriter to)
    {
        var indexes = All(Count);
        _pairs.Sort(indexes);
        Write(to, indexes);
    }

    /// <summary>Writes all pairs of the groups that the open epoch has changed: as they are, and as they were before it.</summary>
    public void WriteChangedGroups(PairBlockWriter to, PairBlockWriter? earlier)
    {
        var indexes = _groups is null
            ? Changed()
            : PairsOf(Changed().Select(index => GroupOf(_pairs.KeyOf(index))).Where(group => Mark(_groups, group)), Count);
        Write(to, indexes);
        if (earlier is not null)
        {
            var old = _open.Old.ToDictionary();
            foreach (var index in indexes.Where(index => index < _open.Count))
            {
                earlier.Write(Window, _pairs.KeyOf(index), old.GetValueOrDefault(index, _pairs.ValueOf(index)));
            }
        }
    }

    /// <summary>
    /// Writes all pairs as they were before the open epoch, before the sealed one, or are now. The pairs of a running group are together.
    /// </summary>
    public void WriteGroups(PairBlockWriter to, bool undoesOpen, bool undoesSealed)
    {
        var values = Values();
        var count = undoesOpen ? _open.Undo(values) : Count;
        count = undoesSealed ? _sealed.Undo(values) : count;
        foreach (var index in _groups is null ? All(count) : PairsOf(All(_groups.Count), count))
        {
            to.Write(Window, _pairs.KeyOf(index), values[index]);
        }
    }

    private static int[] All(int count) => Enumerable.Range(0, count).ToArray();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Fold(ReadOnlySpan<byte> key, long value)
    {
        var index = FindOrAdd(key, out var isNew);
        ref var folded = ref _pairs.ValueOf(index);
        if (index < _open.Count && Mark(_pairs, index))
        {
            _open.Old.Add((index, folded));
        }

        folded = isNew ? value : node.Fold(key, folded, value);
    }

    private long[] Values()
    {
        var values = new long[Count];
        for (var index = 0; index < values.Length; index++)
        {
            values[index] = _pairs.ValueOf(index);
        }

        return values;
    }

    /// <summary>Where much has changed, a walk through the table is faster than the jumps of the undo log.</summary>
    private int[] Changed() =>
        (_open.Old.Count > Count / 8
            ? Enumerable.Range(0, _open.Count).Where(index => _pairs.StampOf(index) == _stamp)
            : _open.Old.Select(old => old.Index))
            .Concat(Enumerable.Range(_open.Count, Count - _open.Count)).ToArray();

    /// <summary>True at the first call for an entry in an epoch.</summary>
    private bool Mark(PairTable table, int index)
    {
        var isFirst = table.StampOf(index) != _stamp;
        table.StampOf(index) = _stamp;
        return isFirst;
    }

    private int GroupOf(ReadOnlySpan<byte> key) => _groups!.FindOrAdd(key[..node.PlaceLength(key)], out _);

    private int FindOrAdd(ReadOnlySpan<byte> key, out bool isNew)
    {
        var index = _pairs.FindOrAdd(key, out isNew);
        if (isNew && _groups is not null)
        {
            ref var last = ref _groups.ValueOf(GroupOf(key));
            _earlier.Add((int)last);
            last = index + 1;
        }

        return index;
    }

    /// <summary>The pairs of some groups with an index below a count, sorted within each group.</summary>
    private int[] PairsOf(IEnumerable<int> groups, int count)
    {
        var indexes = new List<int>();
        foreach (var group in groups)
        {
            var first = indexes.Count;
            for (var next = (int)_groups!.ValueOf(group); next > 0; next = _earlier[next - 1])
            {
                if (next <= count)
                {
                    indexes.Add(next - 1);
                }
            }

            _pairs.Sort(CollectionsMarshal.AsSpan(indexes)[first..]);
        }

        return [.. indexes];
    }

    private void Write(PairBlockWriter to, int[] indexes)
    {
        foreach (var index in indexes)
        {
            to.Write(Window, _pairs.KeyOf(index), _pairs.ValueOf(index));
        }
    }

    private sealed class UndoLog
    {
        /// <summary>How many pairs there were when the epoch began.</summary>
        public int Count { get; set; }

        /// <summary>The values before the epoch of those that it changed.</summary>
        public List<(int Index, long Value)> Old { get; } = [];

        public int Undo(long[] values)
        {
            Old.ForEach(old => values[old.Index] = old.Value);
            return Count;
        }
    }
}
