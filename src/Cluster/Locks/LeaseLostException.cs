namespace Cluster.Locks;

/// <summary>Thrown when a lock has been lost, because its lease expired or the lock was broken.</summary>
[GenerateSerializer, Alias("Cluster.Locks.LeaseLostException")]
public sealed class LeaseLostException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public LeaseLostException(string message) : base(message)
    {
    }
}
