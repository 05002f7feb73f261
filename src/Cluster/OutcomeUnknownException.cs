namespace Cluster;

/// <summary>
/// Thrown when a call gets no response before its deadline. The call may have taken effect, may take effect later, or may never take
/// effect. Read the state before you retry a call that is not idempotent.
/// </summary>
[GenerateSerializer, Alias("Cluster.OutcomeUnknownException")]
public sealed class OutcomeUnknownException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public OutcomeUnknownException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
