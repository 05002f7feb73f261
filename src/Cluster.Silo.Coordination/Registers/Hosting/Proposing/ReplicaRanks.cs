using Cluster.Registers.Calling;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Orders replicas for this silo's reads: the local replica first, then the responsive silos that follow it on the ring. A silo's reads
/// therefore share messages, and the load is even. The order affects only performance. Thread-safe.
/// </summary>
internal sealed class ReplicaRanks(ReplicaHosts hosts, RegisterConfigurations configurations, TimeProvider time)
{
    private const int Last = int.MaxValue;

    private readonly UnresponsiveSilos _silent = new(time);
    private volatile Order? _order;

    /// <summary>Returns the rank of a silo's replica. Reads query the lowest ranks.</summary>
    public int Of(string silo)
    {
        if (silo == hosts.Local)
            return 0;
        var isUnavailable = hosts.IsUnreachable(silo) || hosts.Find(silo) is null || _silent.IsAvoided(silo);
        if (isUnavailable || configurations.Latest is not { } map)
            return Last;
        if (_order is not { } order || !ReferenceEquals(order.Map, map))
            _order = order = new Order(map, map.DistancesFrom(hosts.Local));
        return order.Distances.GetValueOrDefault(silo, Last);
    }

    /// <summary>Whether a silo is absent or unreachable, or has recently been slow.</summary>
    public bool IsSilent(string silo) => Of(silo) == Last;

    /// <inheritdoc cref="RegisterProposer.OwnReplica"/>
    public string? FindOwnIfAllRespond(ReplicaConfiguration configuration) => configuration.Members.Any(member => IsSilent(member.Name))
        ? null
        : configuration.Members.FirstOrDefault(member => member.Name == hosts.Local)?.Name;

    /// <summary>Records that the silo was too slow to answer a read.</summary>
    public void RecordTimeout(string silo) => _silent.RecordTimeout(silo);

    public void RecordResponse(string silo) => _silent.RecordResponse(silo);

    private sealed record Order(RegisterMap Map, Dictionary<string, int> Distances);
}
