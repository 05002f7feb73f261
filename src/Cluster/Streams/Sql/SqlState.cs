using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Streams.Pipelines;

/// <summary>Merges an epoch of a SQL stream into its state.</summary>
internal interface ISqlMerger
{
    Task<MergedEpoch> MergeAsync(StreamCode code, SqlEpoch epoch, CancellationToken cancellationToken);
}

/// <summary>An epoch of a SQL stream. Times are in ticks.</summary>
/// <param name="State">The state before it.</param>
/// <param name="Blocks">What the partial step gave for its events.</param>
/// <param name="Closed">The watermark of the epoch before.</param>
/// <param name="Watermark">Its own watermark.</param>
/// <param name="Now">The silo's clock.</param>
internal sealed record SqlEpoch(SqlSegment[] State, IReadOnlyList<byte[]> Blocks, long Closed, long Watermark, long Now);

/// <summary>The state after an epoch, the rows that leave and enter the sink, and the number of late events.</summary>
internal sealed record MergedEpoch(SqlSegment[] State, IReadOnlyList<string> Removed, IReadOnlyList<string> Added, long Late = 0);

/// <summary>The segments of a SQL stream, on the silo that owns <see cref="SqlNode.Group"/>.</summary>
internal sealed class SqlState(SqlNode node, long epoch) : OperatorState(epoch)
{
    private SqlSegment[] _state = [];
    private SqlSegment[] _before = [];
    private List<byte[]> _blocks = [];
    private StreamFlow _flow = null!;
    private Task<MergedEpoch>? _merging;
    private bool _isOwner;
    private long _closed;

    public override long Count => _state.Sum(segment => segment.Rows);

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
        if (stored.Length > 0 && isOwn(SqlNode.Group))
        {
            (_state, _isOwner) = (SqlSegment.Read(stored, _state), true);
        }
    }

    public override void Start(StreamFlow flow)
    {
        var share = flow.Run.Share;
        (_flow, _isOwner, _closed) = (flow, share.Owners[SqlNode.Group] == share.Index, share.Watermarks.Of(flow.Code.StateSlots[0]));
    }

    public override void Add(byte[] block, byte[]? stamps)
    {
        for (var reader = RowReader.Over(block); !reader.IsAtEnd;)
        {
            _blocks.Add(reader.Read(reader.ReadCount()).ToArray());
        }
    }

    public override bool TryClose(EpochClose close)
    {
        if (!_isOwner)
        {
            return true;
        }

        _merging ??= MergeAsync(new SqlEpoch(_state, _blocks, _closed, close.Watermark, _flow.Run.Clock()));
        if (!_merging.IsCompleted)
        {
            return false;
        }

        var merged = _merging.GetAwaiter().GetResult();
        (_before, _state, _blocks, _closed, _merging) = (_state, merged.State, [], close.Watermark, null);
        _flow.Fates.Add(new EventCounts { Late = merged.Late });
        _flow.BeginResults([], close.Watermark, DateTimeKind.Utc);
        Emit(merged.Removed, -1);
        Emit(merged.Added, 1);
        return true;
    }

    public override byte[] Snapshot(long? epoch) => _isOwner ? SqlSegment.Write(epoch < Sealed ? _before : _state, []) : [];

    protected override byte[] SealChanges(bool isWhole) =>
        _isOwner && (isWhole || !_state.SequenceEqual(_before)) ? SqlSegment.Write(_state, isWhole ? [] : _before) : [];

    private Task<MergedEpoch> MergeAsync(SqlEpoch ended)
    {
        var run = _flow.Run;
        var merging = Task.Run(() => run.Services!.GetRequiredService<ISqlMerger>().MergeAsync(_flow.Code, ended, run.Stopping));
        _ = merging.ContinueWith(_ => run.Wake(), TaskScheduler.Default);
        return merging;
    }

    private void Emit(IReadOnlyList<string> rows, int sign)
    {
        _flow.SetSign(sign);
        _flow.BranchesOf(node).Take(rows.ToArray().AsSpan());
    }
}
