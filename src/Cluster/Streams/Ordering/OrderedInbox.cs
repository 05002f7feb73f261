using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Holds an operator's records until all silos have ended the epoch, and then delivers them in the order of stamps.</summary>
internal sealed class OrderedInbox(IOperatorNode node, Func<long> clock)
{
    private const int MinEventsPerEpoch = 16_384;
    private readonly List<(byte[] Records, byte[] Stamps)> _blocks = [];
    private readonly RowWriter _records = new();
    private readonly RowWriter _stamps = new();

    // Without an inbox, a slow function slows reading down by itself.
    private readonly ReadAhead? _ahead = node.EmitsOnArrival ? new(MinEventsPerEpoch, isIndirect: true, clock) : null;

    /// <summary>How many more events the silo may read in this epoch.</summary>
    public long ReadLimit(long readInEpoch) => _ahead?.LimitAfter(readInEpoch) ?? long.MaxValue;

    public void Add(byte[] records, byte[] stamps) => _blocks.Add((records, stamps));

    public void DeliverTo(OperatorState state)
    {
        _ahead?.Add();
        foreach (var record in StampList.Merge(_blocks.Select(block => block.Stamps)))
        {
            _records.Write(_blocks[record.Block].Records.AsSpan(record.Bytes));
            StampList.Write(_stamps, record.Stamp);
            if (_records.Length + _stamps.Length >= EventOutput.BlockBytes)
                Flush(state);
        }

        Flush(state);
        _blocks.Clear();
        _ahead?.Remove(1);
        _ahead?.EndEpoch();
    }

    private void Flush(OperatorState state)
    {
        state.Add(_records.Written.ToArray(), _stamps.Written.ToArray());
        (_records.Length, _stamps.Length) = (0, 0);
    }
}
