using Cluster.Faults.Silos;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Partitions;

/// <summary>Three silos with accounts, Redis and PostgreSQL, each in a network namespace of its own. Started by the first test.</summary>
public sealed class SilosOnHosts : StandingSilos
{
    internal const string Redis = ShippedConfiguration.RedisHost;
    internal const string Postgres = ShippedConfiguration.PostgresHost;

    private protected override async Task<NodeCluster> CreateAsync() =>
        (await NodeCluster.OnHostsAsync(Names)).Running(NodeProcess.AssemblyOf("tests", "Cluster.Bank"));
}
