using Cluster.Registers.Calling;
using Cluster.Silo.Registers.Configuration;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Whom this silo's reads ask first: its own replica, then the silos that answer, in the order in which they follow it on the ring. So a
/// silo's reads share messages, and each silo serves as many.
/// Only what a read costs rests on it. Safe for use by many threads at once.
/// </summary>
internal sealed class ReplicaRanks(ReplicaHosts hosts, RegisterConfigurations configurations, TimeProvider time)
{
    private const int Last = int.MaxValue;

    private readonly SilentSilos _silent = new(time);
    private volatile Order? _order;

    /// <summary>The rank of a silo's replica for reads; the lowest are asked.</summary>
    public int Of(string silo)
    {
        if (silo == hosts.Local)
            return 0;
        if (hosts.IsUnreachable(silo) || hosts.Find(silo) is null || _silent.IsPassedOver(silo) || configurations.Latest is not { } map)
            return Last;
        if (_order is not { } order || !ReferenceEquals(order.Map, map))
            _order = order = new Order(map, map.DistancesFrom(hosts.Local));
        return order.Distances.GetValueOrDefault(silo, Last);
    }

    /// <summary>A read waited for the silo longer than it should.</summary>
    public void NotHeard(string silo) => _silent.NotHeard(silo);

    public void Heard(string silo) => _silent.Heard(silo);

    private sealed record Order(RegisterMap Map, Dictionary<string, int> Distances);
}
