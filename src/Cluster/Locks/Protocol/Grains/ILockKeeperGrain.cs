namespace Cluster.Locks.Protocol;

/// <summary>Holds locks for callers that have no session. The key is the number of the name's shard.</summary>
[Alias("Cluster.Locks.ILockKeeperGrain")]
internal interface ILockKeeperGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Requests a lock, or polls the request with this ID, and returns within a second. A waiting request keeps its queue position while
    /// the caller keeps polling. A <paramref name="wait"/> of zero tries once, and withdraws a waiting request.
    /// </summary>
    [Alias("Acquire"), Idempotent]
    Task<LeaseReply> AcquireAsync(string name, string request, string? owner, TimeSpan wait);

    /// <summary>Null when the lock is not held under this lease.</summary>
    [Alias("Renew"), Idempotent]
    Task<LockLease?> RenewAsync(string name, string request, long token);

    /// <summary>False when the lock is not held under this lease.</summary>
    [Alias("Release"), Idempotent]
    Task<bool> ReleaseAsync(string name, string request, long token);
}

/// <summary>The lease, or whether the request is still open.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LeaseReply")]
internal sealed record LeaseReply([property: Id(0)] LockLease? Lease, [property: Id(1)] bool IsPending);
