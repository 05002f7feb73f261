using Cluster.Locks.Protocol;
using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// Assigns lock shards to silos by rendezvous hashing with a bounded load. No silo has more than its share, rounded up, and most shards
/// stay where they are when a silo joins or leaves.
/// </summary>
internal static class LockShardSpread
{
    /// <summary>The silo of each shard.</summary>
    /// <param name="silos">The names of the silos, in any order; at least one.</param>
    public static string[] Over(IEnumerable<string> silos)
    {
        var loads = silos.Distinct().ToDictionary(silo => silo, _ => 0);
        var maxLoad = (LockShards.Count + loads.Count - 1) / loads.Count;
        var assigned = new string[LockShards.Count];
        var pairs = loads.Keys.SelectMany(silo => Enumerable.Range(0, LockShards.Count).Select(shard => (Silo: silo, Shard: shard)));
        foreach (var (silo, shard) in pairs.OrderBy(pair => Fingerprint.Combine(Fingerprint.Of(pair.Shard), Fingerprint.Of(pair.Silo))))
        {
            if (assigned[shard] is not null || loads[silo] == maxLoad)
                continue;
            assigned[shard] = silo;
            loads[silo]++;
        }

        return assigned;
    }
}
