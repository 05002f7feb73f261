namespace Cluster;

/// <summary>Thrown when no silo could be reached before the deadline. The call is guaranteed to have had no effect.</summary>
[GenerateSerializer, Alias("Cluster.ClusterUnreachableException")]
public sealed class ClusterUnreachableException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public ClusterUnreachableException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
