using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Places a saga on the home of its record. On another silo, each write of the record would take one more round trip.</summary>
internal sealed class SagaPlacement : PlacementStrategy;

[AttributeUsage(AttributeTargets.Class)]
internal sealed class SagaPlacementAttribute() : PlacementAttribute(new SagaPlacement());

/// <summary>Implements <see cref="SagaPlacement"/>.</summary>
internal sealed class SagaDirector(RegisterHomes homes, IClusterMembershipService membership) : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var (silos, members) = (context.GetCompatibleSilos(target), membership.CurrentSnapshot.Members);
        var home = homes.All()[RegisterShards.Of(ReservedNames.Sagas + target.GrainIdentity.Key)];
        var chosen = IPlacementDirector.GetPlacementHint(target.RequestContextData, silos)
            ?? silos.Where(silo => members.GetValueOrDefault(silo)?.Name == home).MaxBy(silo => silo.Generation);
        return Task.FromResult(chosen ?? silos[Random.Shared.Next(silos.Length)]);
    }
}
