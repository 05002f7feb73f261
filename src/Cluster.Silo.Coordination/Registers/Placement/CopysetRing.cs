using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Placement;

/// <summary>
/// Places shards on a ring of silos. Each silo is the home of an equal range of shards, and replicates all of them to the same successors:
/// its copyset. So its batches stay as large in a large cluster as in a small one. See decision 99.
/// </summary>
internal sealed class CopysetRing
{
    private readonly ReplicaCandidate[] _silos;

    /// <param name="silos">The silos, in any order.</param>
    public CopysetRing(IEnumerable<ReplicaCandidate> silos)
    {
        // Each zone's silos are evenly spaced, from an offset of its own, so that the zones alternate.
        var zones = silos.OrderBy(silo => Fingerprint.Of(silo.Name)).ThenBy(silo => silo.Name, StringComparer.Ordinal)
            .GroupBy(silo => silo.Zone).OrderBy(zone => zone.Key, StringComparer.Ordinal).ToList();
        var positions = zones.SelectMany((zone, offset) =>
            zone.Select((silo, index) => (Silo: silo, At: (index * zones.Count + offset + 0.5) / zone.Count())));
        _silos = [.. positions.OrderBy(position => position.At).Select(position => position.Silo)];
        Names = Array.ConvertAll(_silos, silo => silo.Name);
    }

    /// <summary>The silos in the order of the ring.</summary>
    public string[] Names { get; }

    /// <summary>The position of a shard's home on a ring of the given size.</summary>
    public static int HomeIndex(int shard, int silos) => shard % RegisterShards.Durable * silos / RegisterShards.Durable;

    /// <summary>The home of a shard and its successors: no zone gets another replica while a zone with fewer has silos left.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="count">How many to choose; all are chosen if there are fewer.</param>
    /// <param name="isEligible">Whether a silo may be chosen; null if all may. Skipping a silo changes only the shards that it had.</param>
    public List<string> Choose(int shard, int count, Func<string, bool>? isEligible = null)
    {
        var home = HomeIndex(shard, _silos.Length);
        var eligible = _silos.Skip(home).Concat(_silos.Take(home)).Where(silo => isEligible?.Invoke(silo.Name) ?? true);
        var seen = new Dictionary<string, int>(StringComparer.Ordinal);
        var ranked = eligible.Select(silo => (silo.Name, Rank: RankInZone(silo)));
        return [.. ranked.OrderBy(silo => silo.Rank).Take(count).Select(silo => silo.Name)];

        int RankInZone(ReplicaCandidate silo) => silo.Zone is null ? 1 : seen[silo.Zone] = seen.GetValueOrDefault(silo.Zone) + 1;
    }
}
