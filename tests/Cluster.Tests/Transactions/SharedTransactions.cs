using Cluster.Tests.Registers;

namespace Cluster.Tests.Transactions;

/// <summary>A shared cluster for tests that stop no silos. The tests run sequentially, and each uses its own names.</summary>
[CollectionDefinition(Name)]
public sealed class SharedTransactions : ICollectionFixture<RegisterCluster>
{
    public const string Name = "transactions of one cluster";
}
