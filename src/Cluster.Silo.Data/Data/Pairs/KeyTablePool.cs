using System.Collections.Concurrent;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Reuses tables across tasks, because growing a new table for each split costs up to a tenth of the map time. Thread-safe.
/// </summary>
internal sealed class KeyTablePool
{
    private const int SmallCapacity = 1 << 16;
    private const int MaxWaste = 16;
    private readonly ConcurrentBag<KeyTable> _free = [];

    public KeyTable Rent() => _free.TryTake(out var table) ? table : new KeyTable();

    /// <summary>
    /// Returns a table to the pool, unless it is far larger than its last use needed. Clearing it would cost more than growing a new one.
    /// </summary>
    public void Return(KeyTable table, int entries)
    {
        if (table.Capacity <= SmallCapacity || entries >= table.Capacity / MaxWaste)
        {
            table.Clear();
            _free.Add(table);
        }
    }
}
