using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>
/// Runs a pipeline stage after a shuffle. Converts a partition's sorted, folded pairs to input for later shuffles, or to the result. Not
/// thread-safe.
/// </summary>
internal sealed class StageRun
{
    private const int PairsPerCheck = 1024;
    private readonly StageFlow _flow;
    private readonly int _partition;
    private readonly CancellationToken _cancellationToken;
    private int _channel;
    private int _taken;

    private StageRun(StageFlow flow, int partition, CancellationToken cancellationToken)
    {
        _flow = flow;
        _partition = partition;
        _cancellationToken = cancellationToken;
        _flow.Origin = _flow.Receivers.GetKeyAtIndex(0);
    }

    /// <summary>A run between two shuffles.</summary>
    public static StageRun Between(
        PipelineCode code, int stage, int partition, ShuffleWriter output, TaskTables tables, CancellationToken cancellationToken)
    {
        var flow = new StageFlow(code, stage, tables, 0);
        flow.ConnectOutputs();
        flow.WriteTo(output);
        return new StageRun(flow, partition, cancellationToken);
    }

    /// <summary>The run that writes the result.</summary>
    public static StageRun Last(PipelineCode code, ResultSink result, CancellationToken cancellationToken)
    {
        var flow = new StageFlow(code, code.Shuffles + 1, null, 0);
        code.Result.Connect(flow, result);
        return new StageRun(flow, 0, cancellationToken);
    }

    public void Take(ReadOnlySpan<byte> key, long value)
    {
        if (++_taken % PairsPerCheck == 0)
            _cancellationToken.ThrowIfCancellationRequested();

        if (_flow.Receivers.Count > 1)
        {
            while (_channel < key[0])
                EndChannel();

            key = key[1..];
        }

        _flow.Receivers.GetValueAtIndex(_channel).Receiver.Take(key, value);
    }

    /// <summary>Call it after the last pair.</summary>
    public void Complete()
    {
        while (_channel < _flow.Receivers.Count)
            EndChannel();
    }

    private void EndChannel()
    {
        var (node, receiver) = _flow.Receivers.GetValueAtIndex(_channel++);
        if (!node.IsWhole || _partition == 0)
        {
            // A single-partition node completes only in partition 0, so that counting an empty input produces exactly one 0.
            receiver.Complete();
        }

        if (_channel < _flow.Receivers.Count)
            _flow.Origin = _flow.Receivers.GetKeyAtIndex(_channel);
    }
}
