using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Simulation.Registers;

/// <summary>Disk faults that lose synced data: rollbacks to older copies, and flipped bits.</summary>
internal sealed partial class RegisterWorld
{
    private readonly List<(string Silo, ReplicaDisk.Copy Copy, ReplicaConfiguration? Kept)> _copies = [];
    private int _rollbacks;
    private int _recentCopies;
    private int _flippedBits;

    /// <summary>The last epoch in which a disk lost data. The loss is repaired once a later epoch is active.</summary>
    private long _forgotIn;

    private long _recentCopyIn;

    /// <summary>Whether restarted replicas check for data loss. Off for other planted faults, because the check masks some.</summary>
    public bool Doubts => Fault is PlantedFault.None or PlantedFault.IgnoresMark or PlantedFault.IgnoresCutTail;

    /// <summary>
    /// Whether a transfer may skip an unresponsive source. False after a rollback to a copy newer than the mark, because a replica that is
    /// down may then hold the only copy of a write. docs/reference/guarantees.md states this limit.
    /// </summary>
    public bool MayStopWaiting(ReplicaConfiguration joined) => joined.SourceEpoch > _recentCopyIn;

    private void Forget() => World.Schedule(World.Random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(60)), () =>
    {
        if (!_isTroubled)
            return;
        if (Store.Peek(ConfigurationKey) is ReplicaConfiguration configuration)
            Forget(configuration, World.Random.Pick(configuration.Members).Name);
        Forget();
    });

    private void Forget(ReplicaConfiguration configuration, string name)
    {
        var disk = _disks[name];
        if (World.Random.Chance(0.6) || !MayLoseOne(configuration) || !_silos[name].IsUp)
        {
            _copies.Add((name, disk.TakeCopy(), Kept(name)));
            return;
        }

        var copies = _copies.FindAll(copy => copy.Silo == name && copy.Copy.Incarnation == disk.Journal.Incarnation);
        _forgotIn = configuration.Epoch;
        Crash(_silos[name]);
        if (copies.Count == 0 || World.Random.Chance(0.4))
        {
            _flippedBits++;
            disk.FlipBit();
        }
        else
        {
            var (_, copy, kept) = copies[^(1 + World.Random.Next(Math.Min(3, copies.Count)))];
            PutBack(name, copy, kept);
        }

        // The only other replica with the lost writes may be down too.
        if (World.Random.Chance(0.6))
            Crash(_silos[World.Random.Pick(configuration.Members).Name]);
    }

    private void PutBack(string name, ReplicaDisk.Copy copy, ReplicaConfiguration? kept)
    {
        _rollbacks++;
        _disks[name].PutBack(copy);
        _kept.Remove(name);
        if (kept is not null)
            Keep(name, kept);
        var mark = Store.Peek(SimulatedMarkKeeper.KeyOf(name)) as LogMark;
        if (mark?.Incarnation == copy.Incarnation && Math.Min(mark.Position, _disks[name].LastMarkSent) > copy.Entries.Count)
            return;
        _recentCopies++;
        _recentCopyIn = _forgotIn;
    }

    private bool IsBehindItsMark(string silo)
    {
        var disk = _disks[silo];
        var mark = LogMark.Of(disk.Journal.Incarnation, (LogMark?)Store.Peek(SimulatedMarkKeeper.KeyOf(silo)));
        return mark.Position > (disk.Start?.Last ?? disk.Journal.DurableCount);
    }

    /// <summary>Only one replica may lose data at a time. The next loss must wait until the previous one is repaired.</summary>
    private bool MayLoseOne(ReplicaConfiguration configuration) =>
        configuration.IsActive
        && configuration.Epoch > _forgotIn
        && !_disks.Keys.Any(IsBehindItsMark)
        && _journals.Values.All(journal => EpochOf(journal).Epoch <= configuration.Epoch)
        && configuration.Members.All(member => _journals[member.Name].Incarnation == member.Incarnation
            && EpochOf(_journals[member.Name]).Complete >= configuration.Epoch);
}
