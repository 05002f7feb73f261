using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Placement;

/// <summary>
/// Chooses the silos of a shard by rendezvous hashing (Thaler and Ravishankar 1998): each silo has a rank for each shard that depends on
/// the two names alone. Compatibility(0.3.0): Releases up to 0.3.0 place shards this way, so it must not change. See
/// <see cref="CopysetRing"/>.
/// </summary>
internal static class ReplicaPlacement
{
    /// <summary>The best silos for a shard, the best first: no two of one zone while there are zones left.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="candidates">The silos, in any order.</param>
    /// <param name="count">How many to choose; all are chosen if there are fewer.</param>
    public static IReadOnlyList<ReplicaCandidate> Choose(string shard, IEnumerable<ReplicaCandidate> candidates, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        var ranked = candidates
            .OrderByDescending(candidate => Rank(shard, candidate.Name))
            .ThenBy(candidate => candidate.Name, StringComparer.Ordinal);
        return AcrossZones(ranked, count);
    }

    /// <summary>The first silos of different zones, and then the first of the rest.</summary>
    public static List<ReplicaCandidate> AcrossZones(IEnumerable<ReplicaCandidate> ranked, int count)
    {
        var zones = new HashSet<string>(StringComparer.Ordinal);
        var spread = ranked.Where(candidate => candidate.Zone is null || zones.Add(candidate.Zone)).Take(count).ToList();
        return [.. spread.Concat(ranked.Except(spread)).Take(count)];
    }

    private static ulong Rank(string shard, string name) => Fingerprint.Combine(Fingerprint.Of(shard), Fingerprint.Of(name));
}
