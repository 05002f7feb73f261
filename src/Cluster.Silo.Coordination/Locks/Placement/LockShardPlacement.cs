using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Cluster.Silo.Locks;

/// <summary>Places lock shards evenly.</summary>
internal sealed class LockShardPlacement : PlacementStrategy;

[AttributeUsage(AttributeTargets.Class)]
internal sealed class LockShardPlacementAttribute() : PlacementAttribute(new LockShardPlacement());

/// <summary>Implements <see cref="LockShardPlacement"/>.</summary>
internal sealed class LockShardDirector(IClusterMembershipService membership) : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var silos = context.GetCompatibleSilos(target);

        // The grain itself refuses a key that is out of range.
        var shard = (int)((ulong)target.GrainIdentity.GetIntegerKey() % LockShards.Count);
        return Task.FromResult(
            IPlacementDirector.GetPlacementHint(target.RequestContextData, silos) ?? Spread(silos, membership.CurrentSnapshot)[shard]);
    }

    /// <summary>The silo of each shard. It follows from the silos' names, so a restarted silo gets the same shards.</summary>
    public static SiloAddress[] Spread(IEnumerable<SiloAddress> silos, ClusterMembershipSnapshot snapshot)
    {
        var named = silos.ToLookup(silo => snapshot.Members.GetValueOrDefault(silo)?.Name ?? silo.ToParsableString());
        return Array.ConvertAll(LockShardSpread.Over(named.Select(name => name.Key)), name => named[name].MaxBy(silo => silo.Generation)!);
    }
}
