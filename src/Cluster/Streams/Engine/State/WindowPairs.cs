using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// The folded pairs of one window, with undo logs of the open epoch and the last sealed one. A removed pair keeps its index until
/// <see cref="Compact"/>.
/// </summary>
internal sealed class WindowPairs(IGatheringNode node, TimeWindow window)
{
    // The lowest bit of a pair's stamp. The other bits name the epoch that last logged the pair.
    private const int Removed = 1;
    private PairTable _pairs = new();

    // A top, or a running group with aggregates, has several pairs, which form a linked list. The group stores its last pair's index plus
    // one, and each pair links to the previous one in the same way.
    private PairTable? _groups = node is ITopNode || (window is { IsForever: true, Use: PairUse.Results } && HasGroups(node))
        ? new()
        : null;
    private List<int> _earlier = [];
    private UndoLog _open = new();
    private UndoLog _sealed = new();
    private int _stamp = 2;
    private int _groupStamp;
    private int _removed;

    public TimeWindow Window { get; set; } = window;

    /// <summary>How many indexes are in use, including those of removed pairs.</summary>
    public int Count => _pairs.Count;

    /// <summary>The indexes of the pairs that are not removed.</summary>
    public IEnumerable<int> All => _removed == 0 ? Enumerable.Range(0, Count) : Enumerable.Range(0, Count).Where(Has);

    public ReadOnlySpan<byte> KeyOf(int index) => _pairs.KeyOf(index);

    /// <summary>The part of a pair's key that names its group.</summary>
    public ReadOnlySpan<byte> NameOf(int index) => KeyOf(index)[..node.PlaceLength(KeyOf(index))];

    public long ValueOf(int index) => _pairs.ValueOf(index);

    /// <summary>Returns the index of a key, or -1.</summary>
    public int Find(ReadOnlySpan<byte> key) => _pairs.Find(key) is >= 0 and var index && Has(index) ? index : -1;

    /// <summary>Replaces a list's content with the pairs of a group, in no order.</summary>
    public void FindGroup(ReadOnlySpan<byte> name, List<int> indexes)
    {
        indexes.Clear();
        var last = _groups is null ? _pairs.Find(name) + 1 : _groups.Find(name) is >= 0 and var group ? (int)_groups.ValueOf(group) : 0;
        for (var next = last; next > 0; next = _groups is null ? 0 : _earlier[next - 1])
        {
            if (Has(next - 1))
                indexes.Add(next - 1);
        }
    }

    /// <summary>The number of a pair's group, where pairs are chained.</summary>
    public int GroupOf(int index) => _groups!.FindOrAdd(NameOf(index), out _);

    /// <summary>The pairs that the open epoch has changed, removed or added.</summary>
    public int[] Changed()
    {
        // If many pairs have changed, scanning the table is faster than the undo log's random access.
        var old = _open.Old.Count > Count / 8 ? Enumerable.Range(0, _open.Count).Where(IsLogged) : _open.Old.Select(one => one.Index);
        var added = Enumerable.Range(_open.Count, Count - _open.Count);
        return old.Concat(_removed == 0 ? added : added.Where(Has)).ToArray();
    }

    public void Fold(PairBatch batch)
    {
        _pairs.Prefetch(batch);
        for (var i = 0; i < batch.Count; i++)
            Fold(batch.KeyOf(i), batch.ValueOf(i));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Fold(ReadOnlySpan<byte> key, long value)
    {
        var index = FindOrAdd(key, out var isNew);
        Log(index);
        ref var folded = ref _pairs.ValueOf(index);
        folded = isNew || SetRemoved(index, false) ? value : node.Fold(key, folded, value);
    }

    /// <summary>Sets a pair's value, and returns its index. An equal value is no change.</summary>
    public int Set(ReadOnlySpan<byte> key, long value)
    {
        var index = FindOrAdd(key, out _);
        if (!Has(index) || ValueOf(index) != value)
        {
            Log(index);
            SetRemoved(index, false);
            _pairs.ValueOf(index) = value;
        }

        return index;
    }

    public void Remove(int index)
    {
        Log(index);
        SetRemoved(index, true);
    }

    /// <summary>Sets committed values or removes their pairs, before anything is folded.</summary>
    public void Load(PairBatch batch, bool areRemoved)
    {
        _pairs.Prefetch(batch);
        for (var i = 0; i < batch.Count; i++)
        {
            var index = FindOrAdd(batch.KeyOf(i), out _);
            _pairs.ValueOf(index) = batch.ValueOf(i);
            SetRemoved(index, areRemoved);
        }

        _open.Count = _sealed.Count = Count;
    }

    /// <summary>
    /// Frees the removed pairs that the open epoch's undo log does not need, if that is worthwhile. <see cref="Seal"/> must follow, because
    /// the other log still has the old indexes.
    /// </summary>
    /// <param name="isWhole">Whether the epoch scans all pairs anyway.</param>
    /// <param name="takesBack">Whether pairs can be retracted, so that a pair with the value zero can be dropped.</param>
    public void Compact(bool isWhole, bool takesBack)
    {
        if (isWhole ? _removed == 0 && !takesBack : _removed <= Count / 2)
            return;

        bool IsTakenBack(int index) => takesBack && index < _open.Count && ValueOf(index) == 0;
        var kept = Enumerable.Range(0, Count).Where(index => IsLogged(index) || (Has(index) && !IsTakenBack(index))).ToArray();
        var (before, moved) = (_pairs, new int[Count]);
        (_pairs, _groups, _earlier, _removed) = (new(), _groups is null ? null : new(), [], 0);
        foreach (var from in kept)
        {
            var to = moved[from] = FindOrAdd(before.KeyOf(from), out _);
            (_pairs.ValueOf(to), _pairs.StampOf(to)) = (before.ValueOf(from), before.StampOf(from));
            _removed += before.StampOf(from) & Removed;
        }

        _open.Count = kept.Count(index => index < _open.Count);
        foreach (ref var old in CollectionsMarshal.AsSpan(_open.Old))
            old.Index = moved[old.Index];
    }

    public void Seal()
    {
        (_sealed, _open) = (_open, _sealed);
        _open.Old.Clear();
        _open.Count = Count;
        _stamp += 2;
    }

    /// <summary>Writes the pairs that the open epoch has changed or added, or all.</summary>
    public void WriteChanges(PairBlockWriter to, bool isWhole) => Write(to, isWhole ? All.ToArray() : Changed());

    /// <summary>Writes the keys that the open epoch has removed.</summary>
    public void WriteRemovals(PairBlockWriter to)
    {
        foreach (var old in _removed == 0 ? [] : _open.Old.Where(old => old.Existed && !Has(old.Index)))
            to.Write(Window with { IsRemoved = true }, KeyOf(old.Index), 0);
    }

    public void WriteSorted(PairBlockWriter to)
    {
        var indexes = All.ToArray();
        _pairs.Sort(indexes);
        Write(to, indexes);
    }

    /// <summary>Writes all pairs of the groups that the open epoch has changed: as they are, and as they were before it.</summary>
    public void WriteChangedGroups(PairBlockWriter to, PairBlockWriter? earlier)
    {
        var indexes = _groups is null ? Changed() : PairsOf(ChangedGroups().Select(GroupOf), index => Has(index) || IsLogged(index));
        Write(to, indexes);
        if (earlier is not null)
        {
            var logged = _open.Old.ToDictionary(old => old.Index, old => old.Existed ? old.Value : (long?)null);
            foreach (var index in indexes.Where(index => index < _open.Count))
            {
                if (logged.GetValueOrDefault(index, ValueOf(index)) is { } value)
                    earlier.Write(Window, KeyOf(index), value);
            }
        }
    }

    /// <summary>One pair of each group that the open epoch has changed.</summary>
    public int[] ChangedGroups()
    {
        _groupStamp++;
        return _groups is null ? Changed() : Array.FindAll(Changed(), index =>
        {
            ref var stamp = ref _groups.StampOf(GroupOf(index));
            (var isFirst, stamp) = (stamp != _groupStamp, _groupStamp);
            return isFirst;
        });
    }

    /// <summary>
    /// Writes all pairs, optionally as of before the open or the sealed epoch. The pairs of a running group are adjacent.
    /// </summary>
    public void WriteGroups(PairBlockWriter to, bool undoesOpen, bool undoesSealed)
    {
        var values = new long?[Count];
        for (var index = 0; index < values.Length; index++)
            values[index] = Has(index) ? ValueOf(index) : null;

        var count = undoesOpen ? _open.Undo(values) : Count;
        count = undoesSealed ? _sealed.Undo(values) : count;
        var isGrouped = _groups is not null && Window.Use == PairUse.Results;
        foreach (var index in isGrouped ? PairsOf(Enumerable.Range(0, _groups!.Count), Existed) : Enumerable.Range(0, count).Where(Existed))
            to.Write(Window, KeyOf(index), values[index]!.Value);

        bool Existed(int index) => index < count && values[index] is not null;
    }

    /// <summary>Whether a key can have several pairs: its aggregates, or a count for each kind of its times.</summary>
    private static bool HasGroups(IGatheringNode node) => !node.Sums || ((Node)node).Parts.IgnoresKinds;

    private bool Has(int index) => (_pairs.StampOf(index) & Removed) == 0;

    private bool IsLogged(int index) => (_pairs.StampOf(index) & ~Removed) == _stamp;

    /// <summary>Remembers a pair before its first change in an epoch.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Log(int index)
    {
        if (index < _open.Count && !IsLogged(index))
        {
            _open.Old.Add((index, Has(index), ValueOf(index)));
            _pairs.StampOf(index) = _stamp | (_pairs.StampOf(index) & Removed);
        }
    }

    /// <summary>Returns whether the flag changed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool SetRemoved(int index, bool isRemoved)
    {
        if (Has(index) != isRemoved)
            return false;

        _pairs.StampOf(index) ^= Removed;
        _removed += isRemoved ? 1 : -1;
        return true;
    }

    private int FindOrAdd(ReadOnlySpan<byte> key, out bool isNew)
    {
        var index = _pairs.FindOrAdd(key, out isNew);
        if (isNew && _groups is not null)
        {
            ref var last = ref _groups.ValueOf(GroupOf(index));
            _earlier.Add((int)last);
            last = index + 1;
        }

        return index;
    }

    /// <summary>Returns the matching pairs of the given groups, sorted within each group.</summary>
    private int[] PairsOf(IEnumerable<int> groups, Func<int, bool> isWanted)
    {
        var indexes = new List<int>();
        foreach (var group in groups)
        {
            var first = indexes.Count;
            for (var next = (int)_groups!.ValueOf(group); next > 0; next = _earlier[next - 1])
            {
                if (isWanted(next - 1))
                    indexes.Add(next - 1);
            }

            _pairs.Sort(CollectionsMarshal.AsSpan(indexes)[first..]);
        }

        return [.. indexes];
    }

    private void Write(PairBlockWriter to, int[] indexes)
    {
        foreach (var index in indexes)
        {
            if (Has(index))
                to.Write(Window, KeyOf(index), ValueOf(index));
        }
    }

    private sealed class UndoLog
    {
        /// <summary>How many pairs there were when the epoch began.</summary>
        public int Count { get; set; }

        /// <summary>The previous values of the pairs that the epoch changed.</summary>
        public List<(int Index, bool Existed, long Value)> Old { get; } = [];

        public int Undo(long?[] values)
        {
            Old.ForEach(old => values[old.Index] = old.Existed ? old.Value : null);
            return Count;
        }
    }
}
