using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>A silo's folder: its journal, and the record of starts that the log keeps beside it.</summary>
internal sealed class ReplicaDisk(World world)
{
    private bool _isUsed;
    private bool _isCut;

    public SimulatedJournal<JournalEntry> Journal { get; } = new(world);

    /// <summary>The starts that were not forgotten; null for a new log.</summary>
    public LogStart? Start { get; set; }

    /// <summary>The store may get this position yet.</summary>
    public long LastMarkSent { get; set; }

    public void Open()
    {
        if (_isUsed)
            Start = new LogStart(Math.Min(Start?.Last ?? long.MaxValue, Journal.DurableCount), _isCut || Start?.IsCut == true);
        (_isUsed, _isCut) = (true, false);
    }

    /// <summary>Every other crash that loses entries leaves a part of their batch.</summary>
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

    /// <summary>Damages the last batch that was synced, which the next start takes for a torn write. The silo must be down.</summary>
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
