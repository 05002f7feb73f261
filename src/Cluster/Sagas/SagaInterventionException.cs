namespace Cluster.Sagas;

/// <summary>Thrown when an operator's request or a signal is not valid in the saga's current state. Nothing was changed.</summary>
[GenerateSerializer, Alias("Cluster.Sagas.SagaInterventionException")]
public sealed class SagaInterventionException : ClusterException
{
    /// <summary>Initializes the exception with a message and an optional inner exception.</summary>
    public SagaInterventionException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
