namespace Cluster;

/// <summary>
/// A request or its response exceeds Orleans' <c>MaxMessageBodySize</c> and was not sent. Repeating the call does not help.
/// If it was the response, the call has taken effect.
/// </summary>
[GenerateSerializer, Alias("Cluster.MessageTooLargeException")]
public sealed class MessageTooLargeException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public MessageTooLargeException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
