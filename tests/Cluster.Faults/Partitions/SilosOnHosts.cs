using Cluster.Faults.Silos;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Partitions;

/// <summary>Three silos with accounts, Redis and PostgreSQL, each in a network namespace of its own. Started by the first test.</summary>
public sealed class SilosOnHosts : IAsyncDisposable
{
    internal const string Redis = "redis";
    internal const string Postgres = "postgres";

    private SiloNetwork? _network;
    private RedisServer? _redis;
    private PostgresServer? _postgres;
    private Standing? _silos;

    public async ValueTask DisposeAsync()
    {
        foreach (var started in new IAsyncDisposable?[] { _silos, _redis, _postgres }.OfType<IAsyncDisposable>())
            await started.DisposeAsync();
        _network?.Dispose();
    }

    /// <summary>Returns when all three silos run and are healthy. Skips the test where something is missing.</summary>
    internal async Task<NodeCluster> StandAsync()
    {
        if (_network is null)
        {
            (_network, var reason) = await SiloNetwork.TryCreateAsync([.. StandingSilos.Names, Redis, Postgres]);
            Assert.SkipWhen(_network is null, reason);
        }

        _redis ??= await RedisServer.TryStartAsync(_network.NamespaceOf(Redis), _network.AddressOf(Redis));
        Assert.SkipWhen(_redis is null, RedisServer.WhyNot);
        _postgres ??= await PostgresServer.TryStartInAsync(_network.NamespaceOf(Postgres), _network.AddressOf(Postgres));
        Assert.SkipWhen(_postgres is null, PostgresServer.WhyNot);
        _silos ??= new Standing(NodeCluster.OverServers(_redis.ConnectionString, _postgres.ConnectionString)
            .Over(_network)
            .Running(NodeProcess.AssemblyOf("tests", "Cluster.Bank")));
        return await _silos.StandAsync();
    }

    /// <summary>Ends the cuts and the clients of a test.</summary>
    internal async ValueTask LeaveAsync()
    {
        if (_silos is null)
            return;
        await _network!.HealAsync();
        await _silos.LeaveAsync();
    }

    private sealed class Standing(NodeCluster cluster) : StandingSilos(cluster);
}
