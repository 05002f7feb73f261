namespace Cluster.Locks;

/// <summary>The status of a lock waiter.</summary>
/// <param name="Client">The client's machine name and process ID.</param>
/// <param name="Mode">The requested mode.</param>
/// <param name="Permits">The number of semaphore permits requested, or 1 for a lock.</param>
/// <param name="Position">The position in the queue, starting at 1. Position 0 is a holder that is waiting to upgrade.</param>
/// <param name="WaitingFor">How long the client has waited.</param>
/// <param name="Owner">The name of the waiting <see cref="LockOwner"/> or transaction, or null if there is none.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockWaiterStatus")]
public sealed record LockWaiterStatus(
    [property: Id(0)] string Client,
    [property: Id(1)] LockMode Mode,
    [property: Id(2)] int Permits,
    [property: Id(3)] int Position,
    [property: Id(4)] TimeSpan WaitingFor,
    [property: Id(5)] string? Owner = null);
