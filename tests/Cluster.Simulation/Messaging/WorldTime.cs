using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Messaging;

/// <summary>Exposes the simulation's true time as a <see cref="TimeProvider"/>.</summary>
internal sealed class WorldTime(World world) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => world.Now.Ticks;
}
