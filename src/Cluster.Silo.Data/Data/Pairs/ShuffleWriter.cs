using Cluster.Data;
using Cluster.Silo.Data.Blocks;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Writes a task's output, with one segment per partition of each later shuffle. One more segment holds the result, if a pipeline ends
/// here. Shuffle pairs are first folded by key. Not thread-safe.
/// </summary>
internal sealed class ShuffleWriter : IDisposable
{
    private readonly IReadOnlyList<ShuffleTarget?> _targets;
    private readonly int _partitions;
    private readonly KeyTablePool _tables;
    private readonly long _tableBytes;
    private readonly Combiner?[] _combiners;
    private readonly KeyTable?[] _rented;
    private readonly int[] _entries;
    private readonly SegmentSet _output;
    private readonly PairWriter _result;
    private bool _isComplete;

    /// <param name="targets">The shuffles to come, null for those that get nothing from the task.</param>
    /// <param name="partitions">How many partitions each shuffle has.</param>
    /// <param name="blocks">Where the output is kept.</param>
    /// <param name="tables">The table pool.</param>
    /// <param name="tableBytes">The memory for the tables.</param>
    public ShuffleWriter(IReadOnlyList<ShuffleTarget?> targets, int partitions, BlockStore blocks, KeyTablePool tables, long tableBytes)
    {
        _targets = targets;
        _partitions = partitions;
        _tables = tables;
        _tableBytes = tableBytes / Math.Max(1, targets.Count(target => target is not null));
        _combiners = new Combiner?[targets.Count];
        _rented = new KeyTable?[targets.Count];
        _entries = new int[targets.Count];
        _output = blocks.Create((targets.Count * partitions) + 1);
        _result = new PairWriter(block => _output.Append(targets.Count * partitions, block));
    }

    /// <summary>Returns the output for a shuffle, where 0 is the next shuffle.</summary>
    public Combiner At(int target) =>
        _combiners[target] ??= new Combiner(_rented[target] = _tables.Rent(), _targets[target]!.Reducer, _tableBytes, full =>
        {
            _entries[target] = Math.Max(_entries[target], full.Count);
            MapWriter.Write(full, _output, target * _partitions, _partitions, _targets[target]!.Place);
        });

    /// <summary>Returns the output for a pipeline's result. Pairs must be emitted in key order.</summary>
    public MapOutput Result() => new InOrder(_result);

    /// <summary>The whole output; the caller disposes of it.</summary>
    public SegmentSet Complete()
    {
        foreach (var combiner in _combiners)
            combiner?.Flush();

        _result.Flush();
        _isComplete = true;
        return _output;
    }

    public void Dispose()
    {
        for (var i = 0; i < _combiners.Length; i++)
        {
            if (_rented[i] is { } table)
                _tables.Return(table, _entries[i]);
        }

        if (!_isComplete)
            _output.Dispose();
    }

    private sealed class InOrder(PairWriter pairs) : MapOutput
    {
        public override void Emit(ReadOnlySpan<byte> key, long value) => pairs.Write(key, value);
    }
}
