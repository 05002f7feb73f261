using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

/// <summary>
/// Three silos, shared by tests that leave nothing behind but dead or paused silos: starting three takes most of the time of a short test.
/// Each test begins with <see cref="StandAsync"/> and ends with <see cref="LeaveAsync"/>.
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

    /// <summary>Returns when all three run and have caught up, so that any of them may go.</summary>
    internal async Task<NodeCluster> StandAsync()
    {
        _cluster ??= await CreateAsync();
        foreach (var silo in _cluster.Nodes.Where(silo => !silo.HasExited))
            silo.Signal("CONT");
        await Task.WhenAll(
            Names.Except(_cluster.Nodes.Where(silo => !silo.HasExited).Select(silo => silo.Name)).Select(_cluster.StartAsync));
        foreach (var name in Names)
        {
            // One that was found dead while it was paused ends itself as soon as it knows.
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

    /// <summary>Ends the cuts and the clients of a test, and fails it if it broke a rule of <see cref="SiloChecks"/>.</summary>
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
