namespace Cluster.Tests.Registers;

/// <summary>
/// A shared cluster for tests that neither stop nor partition silos. They run sequentially, each with its own register names.
/// </summary>
[CollectionDefinition(Name)]
public sealed class SharedRegisters : ICollectionFixture<RegisterCluster>
{
    public const string Name = "registers of one cluster";
}
