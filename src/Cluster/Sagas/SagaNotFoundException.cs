namespace Cluster.Sagas;

/// <summary>Thrown when no saga has the specified ID, or the saga ended so long ago that the cluster has deleted it.</summary>
[GenerateSerializer, Alias("Cluster.Sagas.SagaNotFoundException")]
public sealed class SagaNotFoundException : ClusterException
{
    /// <summary>Initializes the exception with a message and an optional inner exception.</summary>
    public SagaNotFoundException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
