using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>Compares a silo's journal with its mark in the store at startup, then advances the mark periodically.</summary>
internal sealed class SimulatedMarkKeeper(RegisterWorld registers, SimulatedNode node, ReplicaDisk disk, RegisterReplica replica)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(30);
    private long _position = -1;

    public static string KeyOf(string silo) => $"mark of {silo}";

    public void Begin()
    {
        if (disk.Start is not null)
            replica.Doubt = Doubt.Unchecked;
        Look();
    }

    private void Later() => node.After(Interval, Look);

    private void Look()
    {
        if (_position == disk.Journal.DurableCount)
        {
            Later();
            return;
        }

        registers.Store.Read(node, KeyOf(node.Name), (stored, eTag) =>
        {
            var mark = LogMark.Of(replica.Incarnation, (LogMark?)stored);
            if (disk.Start is { } start)
                registers.Store.Read(node, RegisterWorld.ConfigurationKey, (value, _) => Check(mark, start, value), Later);
            else
                Advance(mark with { Position = disk.Journal.DurableCount }, eTag);
        }, Later);
    }

    private void Check(LogMark mark, LogStart start, object? record)
    {
        if (record is ReplicaConfiguration configuration)
        {
            if (registers.Fault == PlantedFault.IgnoresCutTail)
                start = start with { IsCut = false };
            if (registers.Fault == PlantedFault.IgnoresMark)
                mark = mark with { Position = 0 };
            if (replica.Doubt == Doubt.Unchecked)
                replica.Doubt = Doubt.After(mark.CheckForLoss(start), replica.CompleteEpoch, configuration);

            // The real shard responds only once its recovery is durable.
            var hasCaughtUp = replica.Doubt is null && disk.Journal.DurableCount == disk.Journal.Count;
            if (mark.CheckForLoss(start) == Evidence.Restarted || hasCaughtUp || !Doubt.Matters(node.Name, configuration))
                disk.Start = null;
        }

        Later();
    }

    private void Advance(LogMark mark, long eTag)
    {
        disk.LastMarkSent = mark.Position;
        registers.Store.Write(node, KeyOf(node.Name), mark, eTag, _ =>
        {
            _position = mark.Position;
            Later();
        }, Later, Later);
    }
}
