namespace Cluster.Browser;

/// <summary>Tests that share one cluster. They run sequentially, because some stop or kill its processes.</summary>
[CollectionDefinition(Name)]
public sealed class ClusterCollection : ICollectionFixture<RunningCluster>
{
    public const string Name = "cluster";
}
