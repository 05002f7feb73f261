using Cluster.Backup;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Backup;

/// <summary>Which silos' replicas a backup or a recovery takes each durable shard from.</summary>
/// <param name="Map">The newest map that these silos know.</param>
/// <param name="Holders">The names of the silos, by shard.</param>
/// <param name="Present">
/// All silos that have this map. Weaker writes, counters and sets are taken from each: they may not have reached the holders yet.
/// </param>
internal sealed record CutPlan(RegisterMap Map, IReadOnlyList<string[]> Holders, string[] Present)
{
    /// <summary>The names of the silos that hold any shard.</summary>
    public string[] Silos => [.. Holders.SelectMany(names => names).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>Selects the voting replicas. Returns null unless each shard has a quorum, which has every acknowledged write.</summary>
    public static CutPlan? ForBackup(IReadOnlyList<BackupHostStatus> silos, MapIdentity identity)
    {
        if (Newest(silos, identity) is not { IsDisputed: false } map)
            return null;
        var holders = Durable(map).Select((configuration, shard) => silos
            .Where(silo => configuration.IsActive && configuration.Members.Contains(silo.Member))
            .Where(silo => silo.Voting[shard] == configuration.Epoch)
            .Select(silo => silo.Name).ToArray()).ToList();
        return Durable(map).Where((configuration, shard) => holders[shard].Length < configuration.Quorum).Any()
            ? null
            : Of(map, holders, silos);
    }

    /// <summary>All replicas that still have their disks, whether they vote or not.</summary>
    /// <param name="silos">The running silos.</param>
    /// <param name="from">The silo whose map to use if the silos have different maps.</param>
    /// <exception cref="ClusterException">The silos have no map to recover from, or conflicting maps.</exception>
    public static CutPlan ForRecovery(IReadOnlyList<BackupHostStatus> silos, string? from)
    {
        // A silo with a new disk also stores the cluster's map, but is not in any configuration that was ever active.
        var maps = silos.Select(silo => (silo.Name, silo.Member, Map: silo.ParseMap()))
            .Where(silo => silo.Map is { } kept && Durable(kept).Any(configuration => Deciders(configuration).Contains(silo.Member)))
            .GroupBy(silo => silo.Map!.Identity, silo => silo.Name)
            .Where(holders => from is null || holders.Contains(from, StringComparer.Ordinal))
            .ToList();
        if (maps.Count == 0)
        {
            throw new ClusterException(
                $"No running silo {(from is null ? "" : $"named {from} ")}holds registers. "
                + "Start a silo whose disk has survived, or restore a backup.");
        }

        if (maps.Count > 1)
        {
            throw new ClusterException(
                $"These silos hold registers of different clusters: {string.Join("; ", maps.Select(BackupHosts.Join))}. "
                + "Name a silo whose registers to keep (--from); the others' are discarded.");
        }

        var map = Newest(silos, maps[0].Key)!;
        var survivors = Durable(map).Select(configuration => silos
            .Where(silo => maps[0].Contains(silo.Name) && configuration.Members.Concat(Deciders(configuration)).Contains(silo.Member))
            .Select(silo => silo.Name).ToArray());
        return Of(map, [.. survivors], silos);
    }

    /// <summary>What a recovery by this plan keeps and loses.</summary>
    public RecoveryPlan Describe(IReadOnlyList<BackupHostStatus> silos)
    {
        var (survivors, deciders) = (Silos, Durable(Map).Select(Deciders).ToList());
        var left = silos.Where(silo => survivors.Contains(silo.Name)).Select(silo => silo.Member).ToHashSet();
        var whole = deciders.Count(members => members.Count(left.Contains) >= ReplicaConfiguration.QuorumOf(members.Count));
        var lost = deciders.Count(members => !members.Any(left.Contains));
        var givenUp = deciders.SelectMany(members => members).Where(member => !left.Contains(member)).Select(member => member.Name);
        return new RecoveryPlan
        {
            Survivors = survivors,
            GivenUp = givenUp.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray(),
            WholeShards = whole,
            MinorityShards = RegisterShards.Durable - whole - lost,
            LostShards = lost,
        };
    }

    /// <summary>The highest epoch or origin of a map. No version of its registers has a later time.</summary>
    public static long Highest(RegisterMap? map) => map?.Shards.Max(shard => Math.Max(shard.Epoch, shard.Origin)) ?? 0;

    private static CutPlan Of(RegisterMap map, List<string[]> holders, IReadOnlyList<BackupHostStatus> silos) => new(
        map,
        holders,
        [.. silos.Where(silo => silo.ParseMap() is { } kept && kept.Identity == map.Identity).Select(silo => silo.Name)
            .Union(holders.SelectMany(names => names))]);

    private static IEnumerable<ReplicaConfiguration> Durable(RegisterMap map) => map.Shards.Take(RegisterShards.Durable);

    /// <summary>The members of the last configuration under which something may have been decided.</summary>
    private static IReadOnlyList<ReplicaMember> Deciders(ReplicaConfiguration configuration) =>
        configuration.IsActive || configuration.SourceEpoch == 0 ? configuration.Members : configuration.Sources;

    private static RegisterMap? Newest(IEnumerable<BackupHostStatus> silos, MapIdentity identity) =>
        silos.Select(silo => silo.ParseMap()).OfType<RegisterMap>().Where(map => map.Identity == identity).MaxBy(map => map.Revision);
}
