namespace Cluster.Sagas;

/// <summary>
/// Thrown to a caller that waits for a saga that an operator terminated. The saga is neither completed nor compensated. The message names
/// the operator, the reason and the steps that stay in effect.
/// </summary>
[GenerateSerializer, Alias("Cluster.Sagas.SagaTerminatedException")]
public sealed class SagaTerminatedException : ClusterException
{
    /// <summary>Initializes the exception with a message and an optional inner exception.</summary>
    public SagaTerminatedException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
