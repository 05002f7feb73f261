namespace Cluster;

/// <summary>
/// Thrown when a call could not be sent before its deadline: no silo could be reached, or the cluster is overloaded. The call is
/// guaranteed to have had no effect.
/// </summary>
[GenerateSerializer, Alias("Cluster.ClusterUnreachableException")]
public sealed class ClusterUnreachableException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public ClusterUnreachableException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
