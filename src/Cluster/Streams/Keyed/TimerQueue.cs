namespace Cluster.Streams.Protocol;

/// <summary>One due time for each index. Postponing is cheap: the entry in the heap moves only when its old time comes.</summary>
internal sealed class TimerQueue
{
    private readonly PriorityQueue<int, long> _heap = new();
    private (long Due, long Queued)[] _times = [];

    /// <summary>Sets when an index is due. 0 cancels it.</summary>
    public void Set(int index, long due)
    {
        if (index >= _times.Length)
        {
            if (due == 0)
                return;

            Array.Resize(ref _times, 2 * (index + 1));
        }

        ref var times = ref _times[index];
        times.Due = due;
        if (due > 0 && (times.Queued == 0 || due < times.Queued))
            _heap.Enqueue(index, times.Queued = due);
    }

    /// <summary>Removes the earliest index that is due at a time.</summary>
    public bool TryTake(long now, out int index, out long due)
    {
        while (_heap.TryPeek(out index, out due) && due <= now)
        {
            _heap.Dequeue();
            if (_times[index].Queued == due)
            {
                var actual = _times[index].Due;
                _times[index] = default;
                if (actual == due)
                    return true;

                Set(index, actual);
            }
        }

        return false;
    }
}
