using Cluster.Locks.Session;
using Orleans.Runtime;

namespace Cluster.Silo.Locks;

/// <summary>
/// Stops the silo's remaining shards and its lock session once it can no longer send messages, before its services are disposed.
/// </summary>
internal sealed class LocksEnd(LockHost host, LockSession session) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(LocksEnd), ServiceLifecycleStage.RuntimeInitialize, _ => Task.CompletedTask, _ => End());

    private Task End()
    {
        host.AbortShards();
        session.Dispose();
        return Task.CompletedTask;
    }
}
