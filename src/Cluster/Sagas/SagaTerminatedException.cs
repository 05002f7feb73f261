namespace Cluster.Sagas;

/// <summary>
/// Thrown to a caller that waits for a saga which an operator terminated. The saga is neither completed nor compensated. The message
/// says who terminated it, why, and which steps stay done.
/// </summary>
[GenerateSerializer, Alias("Cluster.Sagas.SagaTerminatedException")]
public sealed class SagaTerminatedException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public SagaTerminatedException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
