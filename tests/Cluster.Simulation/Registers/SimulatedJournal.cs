using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>
/// A silo's write-ahead log. Entries become durable in order, in batches, after a delay. A crash keeps the durable entries and a random
/// prefix of the rest. The whole disk can also be lost.
/// </summary>
internal sealed class SimulatedJournal<TEntry>(World world)
{
    private static readonly TimeSpan MinSync = TimeSpan.FromMilliseconds(0.1);
    private readonly TimeSpan _maxSync = TimeSpan.FromMilliseconds(world.Random.Chance(0.5) ? 1.5 : 40);
    private readonly List<TEntry> _entries = [];
    private int _life;
    private bool _isSyncing;

    public ulong Incarnation { get; private set; } = world.Random.NextUInt64();

    public IReadOnlyList<TEntry> Durable => _entries[..DurableCount];

    public int Count => _entries.Count;

    public int DurableCount { get; private set; }

    /// <summary>How many entries were durable before the last batch.</summary>
    public int BeforeLastBatch { get; private set; }

    /// <summary>Called when more entries have become durable.</summary>
    public Action? Synced { get; set; }

    public void Append(IReadOnlyList<TEntry> entries)
    {
        _entries.AddRange(entries);
        Sync();
    }

    public void Crash()
    {
        var survivors = DurableCount + world.Random.Next(_entries.Count - DurableCount + 1);
        // Entries that reached the disk just before the crash count as durable only after the restart.
        _entries.RemoveRange(survivors, _entries.Count - survivors);
        if (survivors > DurableCount)
            BeforeLastBatch = DurableCount;
        DurableCount = survivors;
        _life++;
        _isSyncing = false;
        Synced = null;
    }

    public void LoseDisk()
    {
        Crash();
        _entries.Clear();
        DurableCount = BeforeLastBatch = 0;
        Incarnation = world.Random.NextUInt64();
    }

    /// <summary>Replaces the disk's contents. Call it after a crash.</summary>
    public void Restore(IReadOnlyList<TEntry> entries)
    {
        _entries.Clear();
        _entries.AddRange(entries);
        DurableCount = BeforeLastBatch = entries.Count;
    }

    private void Sync()
    {
        if (_isSyncing || DurableCount == _entries.Count)
            return;
        _isSyncing = true;
        var (count, life) = (_entries.Count, _life);
        world.Schedule(world.Random.Between(MinSync, _maxSync), () =>
        {
            if (life != _life)
                return;
            _isSyncing = false;
            (BeforeLastBatch, DurableCount) = (DurableCount, count);
            Synced?.Invoke();
            Sync();
        });
    }
}
