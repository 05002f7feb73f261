namespace Cluster.Data.Pipelines;

/// <summary>Keeps a number of pairs with the least keys, and emits them at the end.</summary>
internal sealed class FirstPairs(MapOutput output, int limit)
{
    private static readonly Comparer<byte[]> LastFirst = Comparer<byte[]>.Create((left, right) => right.AsSpan().SequenceCompareTo(left));
    private readonly PriorityQueue<byte[], byte[]> _first = new(LastFirst);

    /// <summary>Whether a key that begins with these bytes would be dropped at once.</summary>
    public bool Excludes(ReadOnlySpan<byte> start) => _first.Count == limit && (limit == 0 || start.SequenceCompareTo(_first.Peek()) > 0);

    public void Add(ReadOnlySpan<byte> key)
    {
        var pair = key.ToArray();
        if (_first.Count == limit)
            _first.EnqueueDequeue(pair, pair);
        else
            _first.Enqueue(pair, pair);
    }

    public void Flush()
    {
        while (_first.TryDequeue(out var pair, out _))
            output.Emit(pair, 1);
    }
}
