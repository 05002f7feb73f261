namespace Cluster.Sagas;

/// <summary>An operator's request, or a signal, does not fit the saga's state. Nothing was changed.</summary>
[GenerateSerializer, Alias("Cluster.Sagas.SagaInterventionException")]
public sealed class SagaInterventionException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public SagaInterventionException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
