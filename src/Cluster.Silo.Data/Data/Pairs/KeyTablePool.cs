using System.Collections.Concurrent;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Reuses tables across tasks, because growing a new table for each split costs up to a tenth of the map time. A table that waits
/// for its next task belongs to no work, so the collector may take it. Thread-safe.
/// </summary>
internal sealed class KeyTablePool
{
    private const int SmallCapacity = 1 << 16;
    private const int MaxWaste = 16;
    private readonly ConcurrentBag<WeakReference<KeyTable>> _free = [];

    public KeyTable Rent()
    {
        while (_free.TryTake(out var free))
        {
            if (free.TryGetTarget(out var table))
                return table;
        }

        return new KeyTable();
    }

    /// <summary>
    /// Returns a table to the pool, unless it is far larger than its last use needed. Clearing it would cost more than growing a new one.
    /// </summary>
    public void Return(KeyTable table, int entries)
    {
        if (table.Capacity <= SmallCapacity || entries >= table.Capacity / MaxWaste)
        {
            table.Clear();
            _free.Add(new(table));
        }
    }
}
