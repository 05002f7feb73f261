namespace Cluster.Locks;

/// <summary>A lock or permits whose holder renews them explicitly, such as a client of the HTTP API.</summary>
/// <param name="Id">The ID with which any process can renew or release the lock.</param>
/// <param name="FencingToken">The fencing token, which is greater than that of every earlier exclusive grant of this name.</param>
/// <param name="Duration">
/// How long the lock stays held without a renewal, counted from the start of the call plus <paramref name="Waited"/>. No other caller gets
/// the lock in that time, even if processes exit, unless an operator breaks it. The duration is 98% of the requested one, which allows for
/// clock drift. A restore, a recovery or the loss of the shard's record ends the lease early. Only the fencing token then stops a holder
/// whose lease is longer than <c>Cluster:Locks:Lease</c>.
/// </param>
/// <param name="Waited">How long the call waited for the lock.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockLease")]
public sealed record LockLease(
    [property: Id(0)] string Id,
    [property: Id(1)] long FencingToken,
    [property: Id(2)] TimeSpan Duration,
    [property: Id(3)] TimeSpan Waited);
