using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The state of session windows, which grow and merge: for each key its sessions, and for each of these the folded pairs.</summary>
internal sealed class SessionState : KeyedState
{
    private readonly IGatheringNode _node;
    private readonly Dictionary<byte[], KeyedPanes> _keys = new(KeyComparer.Instance);
    private readonly Dictionary<byte[], KeyedPanes>.AlternateLookup<ReadOnlySpan<byte>> _lookup;

    // The keys by the ends of their windows. A window may have been undone or have grown since: whoever closes windows looks at the key itself.
    private readonly SortedDictionary<long, List<byte[]>> _ends = [];
    private Dictionary<byte[], KeyedPanes?> _sealed = [];
    private Dictionary<byte[], KeyedPanes?> _old = new(KeyComparer.Instance);
    private long _layer = 1;

    public SessionState(IGatheringNode node, long epoch)
        : base(epoch)
    {
        _node = node;
        _lookup = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public override long Count => _keys.Count;

    public override void Add(byte[] pairs)
    {
        for (var pair = new PairBlockReader(pairs); pair.MoveNext();)
        {
            Add(pair.Window, pair.Key, pair.Value);
        }
    }

    private void Add(TimeWindow window, ReadOnlySpan<byte> key, long value)
    {
        var name = key[.._node.PlaceLength(key)];
        if (!_lookup.TryGetValue(name, out var owned, out var panes))
        {
            owned = name.ToArray();
            panes = new KeyedPanes(KeyGroups.Of(_node, key)) { Layer = _layer };
            _keys.Add(owned, panes);
            _old.TryAdd(owned, null);
        }

        Touch(owned, panes);
        if (panes.Fold(_node, window, key, value) is { } end)
        {
            NoteEnd(end, owned);
        }
    }

    public override void Close(long watermark, PairBlockWriter? results)
    {
        var closed = new List<ClosedWindow>();
        while (_ends.Count > 0 && _ends.First() is var (end, names) && end <= watermark)
        {
            _ends.Remove(end);
            foreach (var name in names)
            {
                if (_keys.TryGetValue(name, out var panes) && panes.HasEnded(watermark))
                {
                    Touch(name, panes);
                    closed.AddRange(panes.TakeEnded(watermark).Select(pane => new ClosedWindow(name, pane)));
                    if (panes.IsEmpty)
                    {
                        _keys.Remove(name);
                    }
                }
            }
        }

        closed.Sort();
        foreach (var (_, pane) in closed)
        {
            foreach (var (key, value) in pane.Pairs)
            {
                results?.Write(pane.Window, key, value);
            }
        }
    }

    protected override byte[] SealChanges(bool isWhole)
    {
        var to = new RowWriter();
        if (isWhole)
        {
            foreach (var (name, panes) in _keys)
            {
                Write(to, name, panes);
            }
        }
        else
        {
            foreach (var (name, old) in _old)
            {
                // A key that is gone is written without windows, and with its group: only who has the group takes it out. One that came and went within the epoch was never written.
                if ((_keys.GetValueOrDefault(name) ?? (old is null ? null : new KeyedPanes(old.Group))) is { } panes)
                {
                    Write(to, name, panes);
                }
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
            {
                Put(name, panes.IsEmpty ? null : panes);
            }
        }
    }

    protected override void Undo(long epoch, Func<int, bool> isOwn)
    {
        Undo(_old);
        if (epoch < Sealed)
        {
            Undo(_sealed);
        }

        _old.Clear();
        _sealed.Clear();
        _layer++;
        foreach (var name in _keys.Where(key => !isOwn(key.Value.Group)).Select(key => key.Key).ToList())
        {
            _keys.Remove(name);
        }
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
        {
            Put(name, panes);
        }
    }

    private void Put(byte[] name, KeyedPanes? panes)
    {
        if (panes is null)
        {
            _keys.Remove(name);
            return;
        }

        _keys[name] = panes;
        foreach (var end in panes.Ends)
        {
            NoteEnd(end, name);
        }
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
        {
            _ends.Add(end, names = []);
        }

        names.Add(name);
    }
}

/// <summary>A window of a key that has closed.</summary>
internal sealed record ClosedWindow(byte[] Name, Pane Pane) : IComparable<ClosedWindow>
{
    public int CompareTo(ClosedWindow? other)
    {
        var byTime = (Pane.Window.End, Pane.Window.Start).CompareTo((other!.Pane.Window.End, other.Pane.Window.Start));
        return byTime != 0 ? byTime : Name.AsSpan().SequenceCompareTo(other.Name);
    }
}

/// <summary>The windows of one key.</summary>
internal sealed class KeyedPanes(int group)
{
    private List<Pane> _panes = [];

    public int Group { get; } = group;

    /// <summary>The epoch, as the state counts them, in which this was changed last.</summary>
    public long Layer { get; set; }

    public bool IsEmpty => _panes.Count == 0;

    public IEnumerable<long> Ends => _panes.Select(pane => pane.Window.End);

    public static KeyedPanes Read(RowReader from)
    {
        var panes = new KeyedPanes(from.ReadByte());
        for (var left = from.ReadCount(); left > 0; left--)
        {
            panes._panes.Add(Pane.Read(from));
        }

        return panes;
    }

    public void Write(RowWriter to)
    {
        to.Write((byte)Group);
        to.WriteCount(_panes.Count);
        foreach (var pane in _panes)
        {
            pane.Write(to);
        }
    }

    public KeyedPanes Copy() => new(Group) { _panes = _panes.ConvertAll(pane => pane.Copy()), Layer = Layer };

    public Pane? Find(TimeWindow window) => _panes.Find(pane => pane.Window == window);

    public bool HasEnded(long watermark) => _panes.Exists(pane => pane.Window.End <= watermark);

    public List<Pane> TakeEnded(long watermark)
    {
        var ended = _panes.FindAll(pane => pane.Window.End <= watermark);
        _panes.RemoveAll(pane => pane.Window.End <= watermark);
        return ended;
    }

    /// <summary>Folds a pair into its window. Gives the window's end when the window is new or has grown.</summary>
    public long? Fold(IGatheringNode node, TimeWindow window, ReadOnlySpan<byte> key, long value)
    {
        if (Find(window) is { } found)
        {
            found.Fold(node, key, value);
            return null;
        }

        var pane = new Pane(window);
        var merged = _panes.FindAll(other => other.Window.Overlaps(window));
        foreach (var other in merged)
        {
            pane.Merge(node, other);
            _panes.Remove(other);
        }

        pane.Fold(node, key, value);
        _panes.Add(pane);
        return merged.Exists(other => other.Window.End == pane.Window.End) ? null : pane.Window.End;
    }
}

/// <summary>The folded pairs of one key in one window, in the order of their bytes.</summary>
internal sealed class Pane(TimeWindow window)
{
    private List<KeyValuePair<byte[], long>> _pairs = [];

    public TimeWindow Window { get; private set; } = window;

    public IReadOnlyList<KeyValuePair<byte[], long>> Pairs => _pairs;

    public static Pane Read(RowReader from)
    {
        var pane = new Pane(TimeWindow.Read(from.Read(TimeWindow.Bytes)));
        for (var left = from.ReadCount(); left > 0; left--)
        {
            var key = from.Read(from.ReadCount()).ToArray();
            pane._pairs.Add(new(key, (long)from.ReadWord(sizeof(long))));
        }

        return pane;
    }

    public void Write(RowWriter to)
    {
        Window.Write(to);
        to.WriteCount(_pairs.Count);
        foreach (var (key, value) in _pairs)
        {
            to.WriteCount(key.Length);
            to.Write(key);
            to.WriteWord((ulong)value, sizeof(long));
        }
    }

    public Pane Copy() => new(Window) { _pairs = [.. _pairs] };

    public void Merge(IGatheringNode node, Pane other)
    {
        Window = Window.With(other.Window);
        foreach (var (key, value) in other._pairs)
        {
            Fold(node, key, value);
        }
    }

    public void Fold(IGatheringNode node, ReadOnlySpan<byte> key, long value)
    {
        var (from, to) = (0, _pairs.Count);
        while (from < to)
        {
            var middle = (from + to) / 2;
            var order = _pairs[middle].Key.AsSpan().SequenceCompareTo(key);
            if (order == 0)
            {
                _pairs[middle] = new(_pairs[middle].Key, node.Fold(key, _pairs[middle].Value, value));
                return;
            }

            (from, to) = order < 0 ? (middle + 1, to) : (from, middle);
        }

        _pairs.Insert(from, new(key.ToArray(), value));
    }
}
