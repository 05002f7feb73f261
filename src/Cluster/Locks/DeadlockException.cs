namespace Cluster.Locks;

/// <summary>
/// Thrown when granting a request would complete a deadlock, and this waiter was chosen as the victim. The victim keeps the locks that it
/// already holds: release them all, so that the others can proceed, and then retry.
/// </summary>
/// <remarks>
/// A deadlock is a cycle of owners (<see cref="LockOwner"/>) and transactions that wait for each other's locks or transactional state. The
/// victim is the one that has waited for the shortest time. A call through the DistributedLock interfaces throws
/// <see cref="Medallion.Threading.DeadlockException"/>, with this exception as its inner exception.
/// </remarks>
[GenerateSerializer, Alias("Cluster.Locks.DeadlockException")]
public sealed class DeadlockException : ClusterException
{
    /// <summary>Initializes the exception with a message that describes the whole cycle.</summary>
    public DeadlockException(string message) : base(message)
    {
    }
}
