namespace Cluster.Locks;

/// <summary>
/// Thrown when a request can never be granted, for example because a semaphore is in use with a different limit. The request acquires
/// nothing.
/// </summary>
[GenerateSerializer, Alias("Cluster.Locks.LockRefusedException")]
public sealed class LockRefusedException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public LockRefusedException(string message) : base(message)
    {
    }
}
