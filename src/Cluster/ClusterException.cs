namespace Cluster;

/// <summary>The base class of Cluster's exceptions. Expected outcomes are returned as values; these exceptions report failures.</summary>
[GenerateSerializer, Alias("Cluster.ClusterException")]
public class ClusterException : Exception
{
    /// <summary>Creates the exception with a message that describes the problem and how to correct it.</summary>
    public ClusterException(string message) : base(message)
    {
    }

    /// <summary>Creates the exception with a message and an inner exception.</summary>
    public ClusterException(string message, Exception? innerException) : base(message, innerException)
    {
    }
}
