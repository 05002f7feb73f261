using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>A silo's data directory: the journal and its restart record.</summary>
internal sealed class ReplicaDisk(World world)
{
    private bool _isUsed;
    private bool _isCut;

    public SimulatedJournal<JournalEntry> Journal { get; } = new(world);

    /// <summary>The restarts not yet cleared by the check for data loss. Null for a new log.</summary>
    public LogStart? Start { get; set; }

    /// <summary>The last position sent to the store. That write may still take effect.</summary>
    public long LastMarkSent { get; set; }

    public void Open()
    {
        if (_isUsed)
            Start = new LogStart(Math.Min(Start?.Last ?? long.MaxValue, Journal.DurableCount), _isCut || Start?.IsCut == true);
        (_isUsed, _isCut) = (true, false);
    }

    /// <summary>About half of the crashes that lose entries leave a torn batch.</summary>
    public void Crash()
    {
        var appended = Journal.Count;
        Journal.Crash();
        _isCut |= (appended - Journal.Count) % 2 == 1;
    }

    public void Lose()
    {
        Journal.LoseDisk();
        (_isUsed, _isCut, Start) = (false, false, null);
    }

    /// <summary>Corrupts the last synced batch, which looks like a torn write at the next start. The silo must be down.</summary>
    public void FlipBit()
    {
        Journal.Restore([.. Journal.Durable.Take(Journal.BeforeLastBatch)]);
        _isCut = true;
    }

    public Copy TakeCopy() => new(Journal.Incarnation, Journal.Durable, Start);

    /// <summary>The silo must be down.</summary>
    public void PutBack(Copy copy)
    {
        Journal.Restore(copy.Entries);
        (_isCut, Start) = (false, copy.Start);
    }

    internal sealed record Copy(ulong Incarnation, IReadOnlyList<JournalEntry> Entries, LogStart? Start);
}
