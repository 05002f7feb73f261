namespace Cluster.Learning.Running;

/// <summary>This silo's cache of table blocks. The least recently used block is evicted first, and rebuilt on demand.</summary>
internal sealed class BlockCache(long capacity, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BlockKey, LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _byUse = [];
    private long _bytes;

    /// <summary>Gets or creates a block. One of several concurrent callers creates it while the others wait.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="make">Makes the block.</param>
    /// <param name="size">How many bytes it takes.</param>
    public T Get<T>(BlockKey key, Func<T> make, Func<T, long> size)
        where T : class
    {
        Entry entry;
        lock (_gate)
        {
            if (_entries.TryGetValue(key, out var node))
                _byUse.Remove(node);
            else
                node = _entries[key] = new LinkedListNode<Entry>(new Entry(key, new Lazy<object>(() => make())));
            _byUse.AddLast(node);
            node.Value.Used = time.GetTimestamp();
            entry = node.Value;
        }

        try
        {
            var block = (T)entry.Block.Value;
            Weigh(entry, size(block));
            return block;
        }
        catch
        {
            // Do not cache a failure: the file may become readable again.
            Remove(entry);
            throw;
        }
    }

    /// <summary>Evicts the blocks that have been unused for this long.</summary>
    public void RemoveUnused(TimeSpan age)
    {
        lock (_gate)
        {
            while (_byUse.First is { } oldest && time.GetElapsedTime(oldest.Value.Used) > age)
                Remove(oldest);
        }
    }

    /// <summary>Evicts all blocks of a table or a training.</summary>
    public void Remove(Guid owner)
    {
        lock (_gate)
        {
            foreach (var node in _entries.Values.Where(node => node.Value.Key.Owner == owner).ToList())
                Remove(node);
        }
    }

    private void Weigh(Entry entry, long bytes)
    {
        lock (_gate)
        {
            if (entry.Bytes > 0 || !_entries.TryGetValue(entry.Key, out var node) || node.Value != entry)
                return;
            entry.Bytes = bytes;
            _bytes += bytes;
            while (_bytes > capacity && _byUse.First is { } oldest && oldest.Value != entry)
                Remove(oldest);
        }
    }

    private void Remove(Entry entry)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(entry.Key, out var node) && node.Value == entry)
                Remove(node);
        }
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        _entries.Remove(node.Value.Key);
        _byUse.Remove(node);
        _bytes -= node.Value.Bytes;
    }

    private sealed class Entry(BlockKey key, Lazy<object> block)
    {
        public BlockKey Key { get; } = key;

        public Lazy<object> Block { get; } = block;

        public long Bytes { get; set; }

        public long Used { get; set; }
    }
}

/// <summary>Names a block.</summary>
/// <param name="Owner">The table or training that it belongs to.</param>
/// <param name="View">The view of the training; 0 for a table.</param>
/// <param name="Part">The part of the table.</param>
internal readonly record struct BlockKey(Guid Owner, int View, int Part);
