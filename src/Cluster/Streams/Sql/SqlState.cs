using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Streams.Pipelines;

/// <summary>Merges an epoch of a SQL stream into its state.</summary>
internal interface ISqlMerger
{
    /// <summary>Whether the query allows its state to be divided by key.</summary>
    bool CanSpread(SqlSettings settings);

    /// <summary>Whether the joined tables are known to have changed since a state met them. Starts the next check of them.</summary>
    bool HasNewTables(StreamCode code, SqlSegment[] state);

    Task<MergedEpoch> MergeAsync(StreamCode code, SqlEpoch epoch, CancellationToken cancellationToken);
}

/// <summary>An epoch of a SQL stream. Times are in ticks.</summary>
/// <param name="State">The state before it.</param>
/// <param name="Blocks">The output of the partial step for its events.</param>
/// <param name="Closed">The watermark of the epoch before.</param>
/// <param name="Watermark">Its own watermark.</param>
/// <param name="Now">The silo's clock.</param>
internal sealed record SqlEpoch(SqlSegment[] State, IReadOnlyList<byte[]> Blocks, long Closed, long Watermark, long Now)
{
    /// <summary>Null while one silo has the whole state.</summary>
    public SqlShuffle? Shuffle { get; init; }
}

/// <summary>The state after an epoch, the rows that leave and enter the sink, and the number of late events.</summary>
internal sealed record MergedEpoch(SqlSegment[] State, IReadOnlyList<string> Removed, IReadOnlyList<string> Added, long Late = 0);

/// <summary>
/// A silo's segments of a SQL stream. The home silo has them all, until a silo requests a shuffle in an epoch marker. All silos see all
/// markers, so they spread the state in the same epoch. At the end of each epoch, all rows of a key are on one silo.
/// </summary>
internal sealed class SqlState(SqlNode node, long epoch) : OperatorState(epoch), ISqlState
{
    /// <summary>Below these sizes, merging on one silo costs less than a step and a document on each.</summary>
    private const int SpreadBlockBytes = 192 << 10, SpreadStateBytes = 1 << 20;

    /// <summary>A silo may take over several full shares, since it passes most of their keys on.</summary>
    private const long MaxLoadedBytes = 512 << 20;

    private SqlSegment[] _state = [];
    private SqlSegment[] _before = [];
    private List<byte[]> _blocks = [];
    private StreamFlow _flow = null!;
    private Task<MergedEpoch>? _merging;
    private bool _isHome;
    private bool _canSpread;
    private bool _keepsBlocks;
    private bool _hasBlocks;
    private long? _firstShuffle;
    private long _closed;

    public override long Count => _state.Sum(segment => segment.Rows);

    public SqlExchange Exchange { get; private set; } = null!;

    public HashSet<int> Senders { get; } = [];

    private ISqlMerger Merger => _flow.Run.Services!.GetRequiredService<ISqlMerger>();

    private bool IsSpread => _state.Contains(SqlSegment.Spread);

    private long PartialBytes => _state.Where(segment => segment.Kind == SegmentKind.Partial).Sum(segment => (long)segment.Bytes.Length);

    /// <summary>The error for a spread state whose stored plan has lost the steps that merge the silos' rows.</summary>
    public static ClusterException PlanCannotSpread(string stream) => new(
        $"A silo of version 0.3 refreshed the stream {stream} while its state was spread over the silos. "
        + "Start it once on a single silo, or drop it and create it again.");

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
        if (stored.Length > 0)
            (_state, _isHome) = (SqlSegment.Read(stored, _state), isOwn(SqlNode.Group));
    }

    /// <summary>Loads the stored shares that this silo takes over. Each goes to one silo, and the first epoch divides them again.</summary>
    public async Task RestoreAsync(IStreamDocuments documents, StreamShare share, int slot)
    {
        foreach (var (number, stored) in share.State.Index())
        {
            var heir = stored.Groups.Contains(SqlNode.Group) ? share.Owners[SqlNode.Group] : Array.IndexOf(share.Silos, stored.Silo);
            if ((heir < 0 ? number % share.Silos.Length : heir) != share.Index)
                continue;

            var part = new SqlState(node, share.Epoch);
            await StoredSections.LoadAsync(documents, stored, [(slot, part)], [SqlNode.Group], share.Watermarks).ConfigureAwait(false);
            _state = [.. _state, .. part._state.Where(segment => share.Silos.Length > 1 || segment != SqlSegment.Spread)];
            if (PartialBytes > MaxLoadedBytes)
            {
                throw new ClusterException($"The state of the stream {node.Settings.Stream} was spread over {share.State.Length} silos, "
                    + $"and does not fit on {share.Silos.Length}. Add silos, then run ALTER STREAM {node.Settings.Stream} START.");
            }
        }

        if (Array.FindAll(_state, segment => segment.Kind == SegmentKind.Published) is [var first, _, ..] published)
        {
            var all = first with { Bytes = StoredSections.Join(Array.ConvertAll(published, segment => segment.Bytes)) };
            _state = [.. _state.Where(segment => segment.Kind != SegmentKind.Published), all];
        }
    }

    public override void Start(StreamFlow flow)
    {
        var (run, share) = (flow.Run, flow.Run.Share);
        (run.Sql, Exchange) = (this, new SqlExchange(share.Index, share.Silos.Length, share.Owners[SqlNode.Group], run.Wake));
        (_flow, _isHome, _closed) = (flow, Exchange.Home == share.Index, share.Watermarks.Of(flow.Code.StateSlots[0]));
        _canSpread = share.Silos.Length > 1 && Merger.CanSpread(node.Settings);
        if (IsSpread && !_canSpread)
            throw PlanCannotSpread(node.Settings.Stream);
    }

    public bool Keeps(int bytes)
    {
        _hasBlocks = true;
        return _keepsBlocks |= IsSpread || (_canSpread && bytes >= SpreadBlockBytes);
    }

    public bool EndReading()
    {
        var asks = _firstShuffle is null ? NeedsFirstShuffle() : _hasBlocks || Merger.HasNewTables(_flow.Code, _state);
        _hasBlocks = false;
        return asks;

        bool NeedsFirstShuffle() => _keepsBlocks || IsSpread || HasGrownLarge();

        bool HasGrownLarge() => _canSpread && PartialBytes >= SpreadStateBytes;
    }

    public override void Add(byte[] block, byte[]? stamps)
    {
        for (var reader = RowReader.Over(block); !reader.IsAtEnd;)
            _blocks.Add(reader.Read(reader.ReadCount()).ToArray());
    }

    public override bool TryClose(EpochClose close)
    {
        var mayCloseWindows = IsSpread && !node.Changes && close.Watermark != _closed;
        var shuffles = Senders.Count > 0 || mayCloseWindows;
        if (!shuffles && (IsSpread || !_isHome))
        {
            (_before, _closed) = (_state, close.Watermark);
            return true;
        }

        _firstShuffle ??= shuffles ? close.Epoch : null;
        _merging ??= MergeAsync(
            new SqlEpoch(Array.FindAll(_state, one => one != SqlSegment.Spread), _blocks, _closed, close.Watermark, _flow.Run.Clock())
            {
                // The home silo may have blocks from silos that had not yet learned that the state is spread.
                Shuffle = shuffles ? new(Exchange, [.. Senders.Union([Exchange.Home]).Order()], _firstShuffle == close.Epoch) : null,
            });
        if (!_merging.IsCompleted)
            return false;

        var merged = _merging.GetAwaiter().GetResult();
        (_before, _blocks, _closed, _merging) = (_state, [], close.Watermark, null);
        _state = shuffles ? [.. merged.State, SqlSegment.Spread] : merged.State;
        Senders.Clear();
        _flow.Outcomes.Add(new EventCounts { Late = merged.Late });
        _flow.BeginResults([], close.Watermark, DateTimeKind.Utc);
        Emit(merged.Removed, -1);
        Emit(merged.Added, 1);
        return true;
    }

    public override byte[] Snapshot(long? epoch) => Write(epoch < Sealed ? _before : _state, []);

    // Before the first shuffle, the silo may have held segments that its own documents do not have.
    protected override byte[] SealChanges(bool isWhole)
    {
        if (isWhole || Sealed == _firstShuffle)
            return Write(_state, []);

        return _state.SequenceEqual(_before) ? [] : Write(_state, _before);
    }

    private byte[] Write(SqlSegment[] state, SqlSegment[] before) => _isHome || state.Length > 0 ? SqlSegment.Write(state, before) : [];

    private Task<MergedEpoch> MergeAsync(SqlEpoch ended)
    {
        var run = _flow.Run;
        var merging = Task.Run(() => Merger.MergeAsync(_flow.Code, ended, run.Stopping));
        _ = merging.ContinueWith(_ => run.Wake(), TaskScheduler.Default);
        return merging;
    }

    private void Emit(IReadOnlyList<string> rows, int sign)
    {
        _flow.SetSign(sign);
        _flow.BranchesOf(node).Take(rows.ToArray().AsSpan());
    }
}
