using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// The state of running groups, tops and windows with fixed bounds: a table for each window, and for each other <see cref="PairUse"/>.
/// </summary>
internal sealed class WindowState(IGatheringNode node, long epoch) : KeyedState(epoch)
{
    private static readonly TimeWindow Candidates = TimeWindow.Forever with { Use = PairUse.Candidates };
    private readonly Dictionary<TimeWindow, WindowPairs> _open = [];
    private readonly PairBatch _batch = new();
    private readonly TopSettings? _top = (node as ITopNode)?.Settings;
    private readonly GroupExpiry? _expiry = ExpirySettings.Of((Node)node) is { } settings ? new(settings) : null;

    // The windows that the last sealed epoch closed. Rolling back that epoch reopens them.
    private List<WindowPairs> _closed = [];

    // The tables that Rebuild has replaced, with the epoch that they belong to.
    private (long Epoch, List<WindowPairs> Tables)? _replaced;

    /// <summary>Whether pairs can be retracted. A pair with the value zero then counts as absent.</summary>
    public bool SupportsRetraction { get; set; }

    /// <summary>The current run, or null if the state is only being read.</summary>
    public StreamRun? Run { get; set; }

    public override long Count => _open.Values.Sum(window => (long)window.Count);

    /// <summary>Begins the open epoch without any running group. The epoch must be stored whole.</summary>
    public void Rebuild()
    {
        _replaced = (Sealed, [.. _open.Values.Where(pairs => pairs.Window.IsForever)]);
        _replaced.Value.Tables.ForEach(pairs => _open.Remove(pairs.Window));
    }

    public override void Add(byte[] pairs) => InBatches(pairs, null, long.MinValue, window =>
    {
        Open(_top?.Rows == RowKind.Changes ? Candidates : window).Fold(_batch);
        if (window.Use == PairUse.Step)
            Open(TimeWindow.Forever).Fold(_batch);
    });

    public override void Close(long watermark, PairBlockWriter? results, PairBlockWriter? earlier)
    {
        Rank();
        _expiry?.Expire(
            Open(TimeWindow.Forever), Open(_expiry.Times), [.. _open.Values.Where(pairs => pairs.Window.Use == PairUse.Step)],
            _expiry.ByEventTime ? watermark : Run!.Clock(), Run!.Rules);
        _closed =
            [.. _open.Values.Where(pairs => pairs.Window.ClosesAt <= watermark).OrderBy(pairs => (pairs.Window.End, pairs.Window.Start))];
        _closed.ForEach(pairs => _open.Remove(pairs.Window with { Kind = default }));
        if (results is not null)
        {
            _closed.FindAll(HasResults).ForEach(pairs => pairs.WriteSorted(results));
            _open.GetValueOrDefault(TimeWindow.Forever)?.WriteChangedGroups(results, earlier);
        }

        if (earlier is not null && _replaced?.Epoch == Sealed)
            _replaced.Value.Tables.Find(HasResults)?.WriteGroups(earlier, undoesOpen: false, undoesSealed: false);
    }

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark) => InBatches(stored, isOwn, watermark, window =>
    {
        // An earlier build may have had another kind of expiry than this one.
        var isUsed = window.Use switch
        {
            PairUse.Step => _expiry is { ByEventTime: true },
            PairUse.EventTimes or PairUse.ClockTimes => window.Use == _expiry?.Times.Use,
            _ => true,
        };
        if (isUsed)
        {
            Open(window with { IsRemoved = false }).Load(_batch, window.IsRemoved);
            _expiry?.NoteLoad();
        }
    });

    /// <summary>Returns the result pairs as of an epoch that the state can roll back to. Null selects the current state.</summary>
    public override byte[] Snapshot(long? epoch) => Snapshot(epoch, HasResults);

    protected override byte[] SealChanges(bool isWhole)
    {
        _replaced = _replaced?.Epoch == Sealed - 1 ? _replaced : null;
        var block = new PairBlockWriter();
        foreach (var window in _open.Values)
        {
            window.Compact(isWhole, SupportsRetraction);
            window.WriteChanges(block, isWhole);
            if (!isWhole && Run!.Rules.StoresRemovedPairs)
                window.WriteRemovals(block);

            window.Seal();
        }

        _closed.ForEach(window => window.Seal());
        return block.Take();
    }

    protected override void Undo(long epoch, Func<int, bool> isOwn)
    {
        var pairs = Snapshot(epoch, _ => true);
        _open.Clear();
        _closed.Clear();
        _replaced = null;
        Load(pairs, isOwn, long.MinValue);
    }

    private static bool HasResults(WindowPairs pairs) => pairs.Window.Use == PairUse.Results;

    private void Rank()
    {
        if (_top?.Rows == RowKind.Changes)
        {
            new Ranking(Open(Candidates), _top.Count).Update(Open(TimeWindow.Forever), Run!.Rules);
        }
        else if (_top is not null)
        {
            foreach (var window in _open.Values)
                new Ranking(window, _top.Count).Prune();
        }
    }

    private byte[] Snapshot(long? epoch, Func<WindowPairs, bool> isWanted)
    {
        var block = new PairBlockWriter();
        var replaced = _replaced?.Epoch == epoch ? _replaced?.Tables : null;
        foreach (var window in (replaced ?? (epoch < Sealed ? _open.Values.Concat(_closed) : _open.Values)).Where(isWanted))
            window.WriteGroups(block, undoesOpen: replaced is null && epoch is not null, undoesSealed: replaced is null && epoch < Sealed);

        return block.Take();
    }

    /// <summary>Processes a block in batches of one window each. Skips closed windows and other silos' key groups.</summary>
    private void InBatches(byte[] block, Func<int, bool>? isOwn, long watermark, Action<TimeWindow> take)
    {
        TimeWindow window = default;
        for (var pair = new PairBlockReader(block); pair.MoveNext();)
        {
            if (pair.BeginsWindow || _batch.IsFull)
            {
                Flush();
                window = pair.Window;
            }

            if (window.ClosesAt > watermark && (isOwn is null
                || isOwn(window.Use is PairUse.EventTimes or PairUse.ClockTimes ? KeyGroups.Of(pair.Key) : KeyGroups.Of(node, pair.Key))))
            {
                _batch.Add(pair.Key, pair.Value);
            }
        }

        Flush();

        void Flush()
        {
            if (_batch.Count > 0)
            {
                take(window);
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
