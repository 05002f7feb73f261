namespace Cluster.Registers;

/// <summary>Thrown when no replica that was reachable in time has caught up with the session. The operation had no effect.</summary>
[GenerateSerializer, Alias("Cluster.Registers.StaleReplicasException")]
public sealed class StaleReplicasException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public StaleReplicasException(string message) : base(message)
    {
    }
}
