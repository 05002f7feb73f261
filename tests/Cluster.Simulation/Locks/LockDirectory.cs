using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>
/// An eventually consistent directory of the shard's home. The home changes after a silo crashes, and sometimes while the old home is still
/// running. Nodes see the change at different times.
/// </summary>
internal sealed class LockDirectory(LockWorld world)
{
    private readonly Dictionary<SimulatedNode, SimulatedNode> _views = [];

    /// <summary>The silo that new activations go to.</summary>
    public SimulatedNode? Current { get; private set; }

    public SimulatedNode Locate(SimulatedNode client)
    {
        Current ??= world.Silos[0];
        return _views.TryGetValue(client, out var seen) ? seen : Current;
    }

    /// <summary>Moves the shard to another silo. Each client sees the move within <paramref name="spread"/>.</summary>
    public void Move(SimulatedNode to, TimeSpan spread)
    {
        var from = Current ?? world.Silos[0];
        Current = to;
        foreach (var client in world.ClientNodes)
        {
            _views.TryAdd(client, from);
            world.World.Schedule(world.World.Random.Between(TimeSpan.Zero, spread), () => _views[client] = Current);
        }
    }
}
