using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

/// <summary>
/// Three silos that tests share, because startup dominates a short test. A test may leave silos dead or paused, but must have no other side
/// effects. Each test begins with <see cref="StandAsync"/> and ends with <see cref="LeaveAsync"/>.
/// </summary>
public abstract class StandingSilos : IAsyncLifetime
{
    internal static readonly string[] Names = ["silo-1", "silo-2", "silo-3"];

    private NodeCluster? _cluster;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns when all three silos are running and have caught up, so that the cluster can lose any of them.</summary>
    internal async Task<NodeCluster> StandAsync()
    {
        _cluster ??= await CreateAsync();
        foreach (var silo in _cluster.Nodes.Where(silo => !silo.HasExited))
            silo.Signal("CONT");
        await Task.WhenAll(
            Names.Except(_cluster.Nodes.Where(silo => !silo.HasExited).Select(silo => silo.Name)).Select(_cluster.StartAsync));
        foreach (var name in Names)
        {
            // A silo that was evicted while paused exits as soon as it learns of the eviction.
            await Eventually.TrueAsync(
                async () =>
                {
                    await Task.WhenAll(Names.Where(silo => _cluster.Node(silo).HasExited).Select(_cluster.StartAsync));
                    return await _cluster.Node(name).ReadHealthAsync() is { Status: "Healthy" };
                },
                $"{name} has caught up");
        }

        return _cluster;
    }

    /// <summary>Heals the network, disconnects the clients, and fails the test on a <see cref="SiloChecks"/> violation.</summary>
    internal async ValueTask LeaveAsync()
    {
        if (_cluster is null)
            return;

        await (_cluster.Network?.HealAsync() ?? Task.CompletedTask);
        await _cluster.DisconnectAsync();
        _cluster.Verify();
    }

    private protected abstract Task<NodeCluster> CreateAsync();
}
