namespace Cluster.Locks;

/// <summary>The status of a lock holder.</summary>
/// <param name="Client">The client's machine name and process ID.</param>
/// <param name="Mode">The mode in which the lock is held.</param>
/// <param name="Permits">The number of semaphore permits held, or 1 for a lock.</param>
/// <param name="FencingToken">
/// The token of the grant. A client that passes the lock among its own callers may already use greater tokens.
/// </param>
/// <param name="HeldFor">How long the client has held the lock.</param>
/// <param name="LeaseLeft">The time left on the lease. The holder loses the lock unless it renews within this time.</param>
/// <param name="Owner">The name of the <see cref="LockOwner"/> or transaction that acquired the lock, or null if there is none.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockHolderStatus")]
public sealed record LockHolderStatus(
    [property: Id(0)] string Client,
    [property: Id(1)] LockMode Mode,
    [property: Id(2)] int Permits,
    [property: Id(3)] long FencingToken,
    [property: Id(4)] TimeSpan HeldFor,
    [property: Id(5)] TimeSpan LeaseLeft,
    [property: Id(6)] string? Owner = null);
