using Cluster.TestKit.Silos;
using Trips;

namespace Cluster.Faults.Silos;

/// <summary>Three silos that load the trip sagas.</summary>
[CollectionDefinition(Name)]
public sealed class ThreeSilos : StandingSilos, ICollectionFixture<ThreeSilos>
{
    public const string Name = "three silos";

    private protected override async Task<NodeCluster> CreateAsync() =>
        (await NodeCluster.ShippedAsync()).With("Cluster:Sagas:Assemblies:0", typeof(TripSaga).Assembly.Location);
}
