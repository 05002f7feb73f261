namespace Cluster.Graphs;

/// <summary>Thrown when a graph cannot be read, or an algorithm fails. The message gives the cause and a fix.</summary>
[GenerateSerializer, Alias("Cluster.Graphs.GraphFailedException")]
public sealed class GraphFailedException : ClusterException
{
    /// <summary>Creates the exception with the silo's error message.</summary>
    public GraphFailedException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
