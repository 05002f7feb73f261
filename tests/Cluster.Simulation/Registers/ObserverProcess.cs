using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>An idle process. The simulation uses its node to access the store.</summary>
internal sealed class ObserverProcess : ISimulatedProcess
{
    public void Receive(SimulatedNode from, object message)
    {
    }
}
