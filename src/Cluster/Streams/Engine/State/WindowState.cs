using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The state of running groups and of windows with fixed bounds: a table for each window.</summary>
internal sealed class WindowState(IGatheringNode node, long epoch) : KeyedState(epoch)
{
    private readonly Dictionary<TimeWindow, WindowPairs> _open = [];
    private readonly PairBatch _batch = new();

    // The windows that the last sealed epoch closed. Going back before it opens them again.
    private List<WindowPairs> _closed = [];

    // The running groups that Rebuild has replaced, with the epoch that they belong to.
    private (long Epoch, WindowPairs? Pairs)? _replaced;

    /// <summary>Whether pairs are taken back. A pair whose value is zero is then as good as none.</summary>
    public bool TakesBack { get; set; }

    public override long Count => _open.Values.Sum(window => (long)window.Count);

    /// <summary>Begins the open epoch without any running group. The epoch must be stored whole.</summary>
    public void Rebuild() => _replaced = (Sealed, _open.Remove(TimeWindow.Forever, out var pairs) ? pairs : null);

    public override void Add(byte[] pairs) => InBatches(pairs, null, long.MinValue, (window, batch) => window.Fold(batch));

    public override void Close(long watermark, PairBlockWriter? results, PairBlockWriter? earlier)
    {
        _closed = [.. _open.Values.Where(pairs => pairs.Window.End <= watermark).OrderBy(pairs => (pairs.Window.End, pairs.Window.Start))];
        _closed.ForEach(pairs => _open.Remove(pairs.Window with { Kind = default }));
        if (results is not null)
        {
            _closed.ForEach(pairs => pairs.WriteSorted(results));
            _open.GetValueOrDefault(TimeWindow.Forever)?.WriteChangedGroups(results, earlier);
        }

        if (earlier is not null && _replaced?.Epoch == Sealed)
        {
            _replaced.Value.Pairs?.WriteGroups(earlier, undoesOpen: false, undoesSealed: false);
        }
    }

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark) =>
        InBatches(stored, isOwn, watermark, (window, batch) => window.Load(batch));

    /// <summary>Returns all pairs as of an epoch that the state can go back to, or as they are now.</summary>
    public override byte[] Snapshot(long? epoch)
    {
        var block = new PairBlockWriter();
        if (_replaced is var (replacedAt, replaced) && epoch == replacedAt)
        {
            replaced?.WriteGroups(block, undoesOpen: false, undoesSealed: false);
            return block.Take();
        }

        foreach (var window in epoch < Sealed ? _open.Values.Concat(_closed) : _open.Values)
        {
            window.WriteGroups(block, undoesOpen: epoch is not null, undoesSealed: epoch < Sealed);
        }

        return block.Take();
    }

    protected override byte[] SealChanges(bool isWhole)
    {
        _replaced = _replaced?.Epoch == Sealed - 1 ? _replaced : null;
        if (isWhole && TakesBack && _open.TryGetValue(TimeWindow.Forever, out var groups))
        {
            _open[TimeWindow.Forever] = groups.WithoutZeros();
        }

        var block = new PairBlockWriter();
        foreach (var window in _open.Values)
        {
            window.WriteChanges(block, isWhole);
            window.Seal();
        }

        _closed.ForEach(window => window.Seal());
        return block.Take();
    }

    protected override void Undo(long epoch, Func<int, bool> isOwn)
    {
        var pairs = Snapshot(epoch);
        _open.Clear();
        _closed.Clear();
        _replaced = null;
        Load(pairs, isOwn, long.MinValue);
    }

    /// <summary>Hands a block's pairs to their windows, but for those of closed windows and of other silos' key groups.</summary>
    private void InBatches(byte[] block, Func<int, bool>? isOwn, long watermark, Action<WindowPairs, PairBatch> take)
    {
        TimeWindow window = default;
        for (var pair = new PairBlockReader(block); pair.MoveNext();)
        {
            if (pair.BeginsWindow || _batch.IsFull)
            {
                Flush();
                window = pair.Window;
            }

            if (window.End > watermark && (isOwn is null || isOwn(KeyGroups.Of(node, pair.Key))))
            {
                _batch.Add(pair.Key, pair.Value);
            }
        }

        Flush();

        void Flush()
        {
            if (_batch.Count > 0)
            {
                take(Open(window), _batch);
                _batch.Clear();
            }
        }
    }

    /// <summary>Times of different kinds share their windows.</summary>
    private WindowPairs Open(TimeWindow window)
    {
        ref var pairs = ref CollectionsMarshal.GetValueRefOrAddDefault(_open, window with { Kind = default }, out _);
        pairs ??= new WindowPairs(node, window);
        pairs.Window = pairs.Window.With(window);
        return pairs;
    }
}
