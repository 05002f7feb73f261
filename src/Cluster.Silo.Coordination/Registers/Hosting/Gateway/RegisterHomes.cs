using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Determines each shard's home; see <see cref="RegisterMap.HomeOf"/>. Silos may disagree temporarily, which only costs a round trip.
/// </summary>
internal sealed class RegisterHomes(ReplicaHosts hosts, RegisterConfigurations configurations, TimeProvider time)
{
    private readonly UnresponsiveSilos _silent = new(time);
    private volatile Found? _found;

    /// <summary>Records that the silo did not respond. Other silos run its operations for a while.</summary>
    public void RecordTimeout(string silo) => _silent.RecordTimeout(silo);

    public void RecordResponse(string silo) => _silent.RecordResponse(silo);

    /// <summary>Returns the home of each shard, or this silo where the home is unknown.</summary>
    public string[] All()
    {
        var present = hosts.Names.Where(IsTrusted).ToHashSet(StringComparer.Ordinal);
        var map = configurations.Latest;
        if (_found is { } found && ReferenceEquals(found.Map, map) && found.Present.SetEquals(present))
            return found.Homes;
        string[] homes = [.. Enumerable.Range(0, RegisterShards.Count).Select(shard => map?.HomeOf(shard, present) ?? hosts.Local)];
        _found = new Found(map, present, homes);
        return homes;
    }

    private bool IsTrusted(string silo) => silo == hosts.Local || !(_silent.IsAvoided(silo) || hosts.IsUnreachable(silo));

    /// <summary>The cached result. Homes are requested many times a second and rarely change.</summary>
    private sealed record Found(RegisterMap? Map, HashSet<string> Present, string[] Homes);
}
