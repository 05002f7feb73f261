using Cluster.Silo.Data.Blocks;

namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// Buffers a segment's blocks until it is complete. A segment that fits in one message is used without copying. A longer one goes to the
/// block store, which may spill it.
/// </summary>
internal sealed class ArrivingSegment(BlockStore store) : IDisposable
{
    private IReadOnlyList<byte[]> _whole = [];
    private SegmentSet? _kept;

    /// <summary>The number of buffered blocks, which is also the index of the next block to fetch.</summary>
    public int BlockCount => _kept?.BlockCount(0) ?? 0;

    public void Add(IReadOnlyList<byte[]> blocks, bool isEnd)
    {
        if (isEnd && _kept is null)
        {
            _whole = blocks;
            return;
        }

        _kept ??= store.Create(1);
        foreach (var block in blocks)
            _kept.Append(0, block);
    }

    public void ForEachBlock(Action<byte[]> act)
    {
        foreach (var block in _whole)
            act(block);

        for (var i = 0; i < BlockCount; i++)
            act(_kept!.Read(0, i));
    }

    public void Clear()
    {
        _whole = [];
        _kept?.Dispose();
        _kept = null;
    }

    public void Dispose() => Clear();
}
