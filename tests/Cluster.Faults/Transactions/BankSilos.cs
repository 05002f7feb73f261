using Cluster.Faults.Silos;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Transactions;

/// <summary>Three silos with accounts.</summary>
[CollectionDefinition(Name)]
public sealed class BankSilos : StandingSilos, ICollectionFixture<BankSilos>
{
    public const string Name = "three silos of a bank";

    private protected override async Task<NodeCluster> CreateAsync() =>
        (await NodeCluster.ShippedAsync()).Running(NodeProcess.AssemblyOf("tests", "Cluster.Bank"));
}
