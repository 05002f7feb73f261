namespace Cluster.Simulation.Engine;

/// <summary>The program that runs on a node. A crash drops the object; a restart asks the node's factory for a new one.</summary>
internal interface ISimulatedProcess
{
    /// <summary>Handles a message. Never called while the node is paused or crashed.</summary>
    void Receive(SimulatedNode from, object message);
}
