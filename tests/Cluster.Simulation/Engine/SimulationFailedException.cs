namespace Cluster.Simulation.Engine;

/// <summary>Thrown when a checker finds a violated guarantee.</summary>
public sealed class SimulationFailedException : Exception
{
    public SimulationFailedException(string message) : base(message)
    {
    }

    public SimulationFailedException(string message, Exception? innerException) : base(message, innerException)
    {
    }
}
