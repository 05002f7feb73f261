using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The state of session windows, which grow and merge. Each key has its sessions, and each session its folded pairs.</summary>
internal sealed class SessionState : KeyedState
{
    private readonly IGatheringNode _node;
    private readonly long _gap;
    private readonly Dictionary<byte[], KeyedPanes> _keys = new(KeyComparer.Instance);
    private readonly Dictionary<byte[], KeyedPanes>.AlternateLookup<ReadOnlySpan<byte>> _lookup;

    // The keys by the end times of their windows. An entry is stale if its window has grown or was rolled back, so Close checks the key's
    // current state.
    private readonly SortedDictionary<long, List<byte[]>> _ends = [];
    private Dictionary<byte[], KeyedPanes?> _sealed = [];
    private Dictionary<byte[], KeyedPanes?> _old = new(KeyComparer.Instance);
    private long _layer = 1;

    public SessionState(IGatheringNode node, long gap, long epoch)
        : base(epoch)
    {
        (_node, _gap) = (node, gap);
        _lookup = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public override long Count => _keys.Count;

    public override void Add(byte[] pairs)
    {
        for (var pair = new PairBlockReader(pairs); pair.MoveNext();)
            Add(pair.Window, pair.Key, pair.Value);
    }

    private void Add(TimeWindow window, ReadOnlySpan<byte> key, long value)
    {
        var name = Stragglers.NameOf(_node, window, key);
        if (!_lookup.TryGetValue(name, out var owned, out var panes))
        {
            owned = name.ToArray();
            panes = new KeyedPanes(KeyGroups.Of(name)) { Layer = _layer };
            _keys.Add(owned, panes);
            _old.TryAdd(owned, null);
        }

        Touch(owned, panes);
        if (panes.Fold(_node, window, key, value) is { } grown)
            NoteEnd(Stragglers.DueOf(grown, _gap), owned);
    }

    public override void Close(long watermark, PairBlockWriter? results, PairBlockWriter? earlier)
    {
        var (closed, seen) = (new List<ClosedWindow>(), new HashSet<KeyedPanes>());
        while (_ends.Count > 0 && _ends.First() is var (end, names) && end <= watermark)
        {
            _ends.Remove(end);
            foreach (var name in names)
            {
                if (_keys.TryGetValue(name, out var panes) && seen.Add(panes) && panes.IsDue(_gap, watermark))
                {
                    Touch(name, panes);
                    closed.AddRange(
                        panes.TakeEnded(_node, _gap, watermark, end => NoteEnd(end, name)).Select(pane => new ClosedWindow(name, pane)));
                    if (panes.IsEmpty)
                        _keys.Remove(name);
                }
            }
        }

        closed.Sort();
        foreach (var (_, pane) in closed)
        {
            foreach (var (key, value) in pane.Pairs)
                results?.Write(pane.Window, key, value);
        }
    }

    protected override byte[] SealChanges(bool isWhole)
    {
        var to = new RowWriter();
        if (isWhole)
        {
            foreach (var (name, panes) in _keys)
                Write(to, name, panes);
        }
        else
        {
            foreach (var (name, old) in _old)
            {
                // A removed key is written as a tombstone without windows. It includes the key group, because only the group's owner
                // applies it. A key that was added and removed within the epoch needs no tombstone.
                if ((_keys.GetValueOrDefault(name) ?? (old is null ? null : new KeyedPanes(old.Group))) is { } panes)
                    Write(to, name, panes);
            }
        }

        (_sealed, _old) = (_old, new(KeyComparer.Instance));
        _layer++;
        return to.Written.ToArray();
    }

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
        var from = RowReader.Over(stored);
        while (!from.IsAtEnd)
        {
            var name = from.Read(from.ReadCount()).ToArray();
            var panes = KeyedPanes.Read(from);
            if (isOwn(panes.Group))
                Put(name, panes.IsEmpty ? null : panes);
        }
    }

    protected override void Undo(long epoch, Func<int, bool> isOwn)
    {
        Undo(_old);
        if (epoch < Sealed)
            Undo(_sealed);

        _old.Clear();
        _sealed.Clear();
        _layer++;
        foreach (var name in _keys.Where(key => !isOwn(key.Value.Group)).Select(key => key.Key).ToList())
            _keys.Remove(name);
    }

    private static void Write(RowWriter to, byte[] name, KeyedPanes panes)
    {
        to.WriteCount(name.Length);
        to.Write(name);
        panes.Write(to);
    }

    private void Undo(Dictionary<byte[], KeyedPanes?> old)
    {
        foreach (var (name, panes) in old)
            Put(name, panes);
    }

    private void Put(byte[] name, KeyedPanes? panes)
    {
        if (panes is null)
        {
            _keys.Remove(name);
            return;
        }

        _keys[name] = panes;
        foreach (var end in panes.DueTimes(_gap))
            NoteEnd(end, name);
    }

    private void Touch(byte[] name, KeyedPanes panes)
    {
        if (panes.Layer != _layer)
        {
            _old.TryAdd(name, panes.Copy());
            panes.Layer = _layer;
        }
    }

    private void NoteEnd(long end, byte[] name)
    {
        if (!_ends.TryGetValue(end, out var names))
            _ends.Add(end, names = []);

        names.Add(name);
    }
}

/// <summary>A closed window of one key.</summary>
internal sealed record ClosedWindow(byte[] Name, Pane Pane) : IComparable<ClosedWindow>
{
    public int CompareTo(ClosedWindow? other)
    {
        var byTime = (Pane.Window.End, Pane.Window.Start).CompareTo((other!.Pane.Window.End, other.Pane.Window.Start));
        return byTime != 0 ? byTime : Name.AsSpan().SequenceCompareTo(other.Name);
    }
}
