namespace Cluster.Locks;

/// <summary>An exclusive lock that a silo keeps for a caller who renews it by hand, such as a client of the HTTP API.</summary>
/// <param name="Id">Renews and releases the lock, from any process.</param>
/// <param name="FencingToken">Greater than that of every earlier exclusive grant of the name.</param>
/// <param name="Duration">
/// How long the lock is held without a renewal, counted from <paramref name="Waited"/> after the call began. Nobody else gets the lock in
/// that time, whichever process ends, unless an operator breaks it. It is usually 65 to 96 % of <c>Cluster:Locks:Lease</c>.
/// </param>
/// <param name="Waited">How long the call waited for the lock.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockLease")]
public sealed record LockLease(
    [property: Id(0)] string Id,
    [property: Id(1)] long FencingToken,
    [property: Id(2)] TimeSpan Duration,
    [property: Id(3)] TimeSpan Waited);
