using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The windows of one key.</summary>
internal sealed class KeyedPanes(int group)
{
    private static readonly Comparer<TimeWindow> ByClock = Comparer<TimeWindow>.Create(
        (one, other) => (one.End, one.Start, one.HasRows, one.Kind).CompareTo((other.End, other.Start, other.HasRows, other.Kind)));

    private readonly List<Pane> _panes = [];

    // Most keys have none.
    private SortedDictionary<TimeWindow, Pane>? _stragglers;

    public int Group { get; } = group;

    /// <summary>The value of the state's own epoch counter when this key last changed.</summary>
    public long Layer { get; set; }

    public bool IsEmpty => !All.Any();

    private IEnumerable<Pane> All => _stragglers is null ? _panes : _panes.Concat(_stragglers.Values);

    public static KeyedPanes Read(RowReader from)
    {
        var panes = new KeyedPanes(from.ReadByte());
        for (var left = from.ReadCount(); left > 0; left--)
            panes.Add(Pane.Read(from));

        return panes;
    }

    /// <summary>The watermarks at which <see cref="TakeEnded"/> may have something to do.</summary>
    public IEnumerable<long> DueTimes(long gap) => All.Select(pane => Stragglers.DueOf(pane.Window, gap));

    public void Write(RowWriter to)
    {
        to.Write((byte)Group);
        to.WriteCount(All.Count());
        foreach (var pane in All)
            pane.Write(to);
    }

    public KeyedPanes Copy()
    {
        var copy = new KeyedPanes(Group) { Layer = Layer };
        All.ToList().ForEach(pane => copy.Add(pane.Copy()));
        return copy;
    }

    public bool IsDue(long gap, long watermark) => DueTimes(gap).Any(due => due <= watermark);

    /// <summary>
    /// Removes and returns the ended sessions and the late stragglers. Reports the end of each session that a straggler joins.
    /// </summary>
    public List<Pane> TakeEnded(IGatheringNode node, long gap, long watermark, Action<long> noteEnd)
    {
        List<Pane> ended = [];
        foreach (var straggler in _stragglers?.Values.Where(pane => Stragglers.DueOf(pane.Window, gap) <= watermark).ToList() ?? [])
        {
            var (window, clock) = (straggler.Window, straggler.Window.End - 1);
            var own = new TimeWindow(window.Start, window.Start + gap, window.Kind, Merges: true);
            var isRecent = own.End > clock;
            var around = _panes.FindAll(pane => pane.Window.Overlaps(own) && (isRecent || pane.Window.Start <= own.Start));
            var open = around.FindAll(pane => pane.Window.End > clock);
            if (!isRecent && open.Count == 0 && around.Exists(pane => pane.Window.End > watermark))
            {
                // The straggler's session may still extend to its clock.
                continue;
            }

            _stragglers!.Remove(window);
            if (window.HasRows)
            {
                ended.AddRange(open.Count == 0 ? [straggler] : []);
            }
            else if (open.Count > 0 || isRecent)
            {
                straggler.Window = own;
                Join(node, straggler, open);
                noteEnd(straggler.Window.End);
            }
        }

        ended.AddRange(_panes.FindAll(pane => pane.Window.End <= watermark));
        _panes.RemoveAll(pane => pane.Window.End <= watermark);
        return ended;
    }

    /// <summary>Folds a pair into its window. Returns the window if it is new or its end has moved.</summary>
    public TimeWindow? Fold(IGatheringNode node, TimeWindow window, ReadOnlySpan<byte> key, long value)
    {
        if ((window.Merges ? _panes.Find(pane => pane.Window == window) : _stragglers?.GetValueOrDefault(window)) is { } found)
        {
            found.Fold(node, key, value);
            return null;
        }

        var pane = new Pane(window);
        var merged = window.Merges ? _panes.FindAll(other => other.Window.Overlaps(window)) : [];
        Join(node, pane, merged);
        pane.Fold(node, key, value);
        return merged.Exists(other => other.Window.End == pane.Window.End) ? null : pane.Window;
    }

    private void Join(IGatheringNode node, Pane pane, List<Pane> others)
    {
        foreach (var other in others)
        {
            pane.Merge(node, other);
            _panes.Remove(other);
        }

        Add(pane);
    }

    private void Add(Pane pane)
    {
        if (pane.Window.Merges)
            _panes.Add(pane);
        else
            (_stragglers ??= new(ByClock)).Add(pane.Window, pane);
    }
}

/// <summary>The folded pairs of one key in one window, sorted by their key bytes.</summary>
internal sealed class Pane(TimeWindow window)
{
    private List<KeyValuePair<byte[], long>> _pairs = [];

    public TimeWindow Window { get; set; } = window;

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
            Fold(node, key, value);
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
                var before = _pairs[middle];
                _pairs[middle] = new(before.Key, Window.HasRows ? before.Value + value : node.Fold(key, before.Value, value));
                return;
            }

            (from, to) = order < 0 ? (middle + 1, to) : (from, middle);
        }

        _pairs.Insert(from, new(key.ToArray(), value));
    }
}
