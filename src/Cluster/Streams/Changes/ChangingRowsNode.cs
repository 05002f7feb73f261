using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>An operator whose results are a set of rows that changes.</summary>
internal interface IChangingRowsNode;

/// <inheritdoc cref="IChangingRowsNode"/>
internal abstract class ChangingRowsNode<T>(NodeParts parts) : OperatorNode<T>(parts), IChangingRowsNode
{
    public override bool Changes => true;

    public override bool HasTime => false;

    /// <summary>A hash that changes with anything that changes a type's serialized form, including the members of enums.</summary>
    protected static string FormOf(Type type) => StreamPieces.Hash(StoredTypes.Write([new StoredType(StoredType.Row, type)]));

    /// <summary>Passes each copy of a stored row on.</summary>
    protected sealed class Copies(Receiver<T> next, Action<RowReader> emit) : PairReceiver
    {
        private readonly RowReader _row = new();

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            for (; value > 0; value--)
            {
                _row.Load(key);
                emit(_row);
            }
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>The state of an <see cref="IChangingRowsNode"/>. It emits an epoch's net changes when the epoch ends, removals first.</summary>
internal abstract class ChangingRowsState(long epoch) : OperatorState(epoch)
{
    private StreamFlow _flow = null!;
    private RowTable _last = new();

    public override long Count => Store.Count;

    protected RowStore Store { get; } = new();

    protected abstract IEnumerable<CountedRow> Results { get; }

    public override void Start(StreamFlow flow) => _flow = flow;

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark) => Store.Load(stored, isOwn);

    public override bool TryClose(EpochClose close)
    {
        var rebuilds = _flow.Run.Share is { Rebuilds: true } share && close.Epoch == share.Epoch + 1;
        _last = Apply(close, rebuilds);
        _flow.DrainChanges(PairsOf(_last.All.Select(row => row.Negate())), PairsOf(_last.All), rebuilds ? this : null);
        return true;
    }

    public override byte[] Snapshot(long? epoch)
    {
        var rows = new RowTable();
        rows.AddAll(Results);
        rows.AddAll(epoch < Sealed ? _last.All : [], -1);
        return PairsOf(rows.All);
    }

    protected override byte[] SealChanges(bool isWhole) => Store.Seal(isWhole);

    /// <summary>Applies an epoch, and returns the changes of the results.</summary>
    /// <param name="close">The epoch.</param>
    /// <param name="rebuilds">Whether the operators before this one have sent all their rows, as after an upgrade.</param>
    protected abstract RowTable Apply(EpochClose close, bool rebuilds);

    private static byte[] PairsOf(IEnumerable<CountedRow> rows)
    {
        var pairs = new PairBlockWriter();
        foreach (var row in rows.Where(row => row.Count > 0))
            pairs.Write(TimeWindow.Forever, row.Row, row.Count);

        return pairs.Take();
    }
}
