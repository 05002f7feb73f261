namespace Cluster;

/// <summary>Thrown when the silos have access rules and no rule allows this program to make the call. The call had no effect.</summary>
[GenerateSerializer, Alias("Cluster.AccessDeniedException")]
public sealed class AccessDeniedException : ClusterException
{
    /// <summary>Creates the exception with a message that names the missing rule.</summary>
    public AccessDeniedException(string message) : base(message)
    {
    }
}
