namespace Cluster;

/// <summary>
/// Thrown when a request or response exceeds Orleans' <c>MaxMessageBodySize</c> and was not sent. Retrying does not help. If the response
/// was too large, the call has taken effect.
/// </summary>
[GenerateSerializer, Alias("Cluster.MessageTooLargeException")]
public sealed class MessageTooLargeException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public MessageTooLargeException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
