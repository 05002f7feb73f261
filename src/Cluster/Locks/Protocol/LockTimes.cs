namespace Cluster.Locks.Protocol;

/// <summary>
/// Lease arithmetic. The client and the shard each use their own clock. The results are safe as long as no clock drifts from real time by
/// more than <see cref="MaxDrift"/>.
/// </summary>
/// <remarks>
/// A shard counts a lease from when it handled a message; the client counts it from when it sent that message, which was earlier, and
/// stops sooner by the drift: C. Gray and D. Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
/// Consistency" (SOSP 1989); M. Burrows, "The Chubby Lock Service for Loosely-Coupled Distributed Systems" (OSDI 2006), section 2.8.
/// </remarks>
internal class LockTimes
{
    /// <summary>How long a lease lasts on the shard's clock.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a shard may grant and renew after it last confirmed in storage that it has no successor.</summary>
    public TimeSpan Authority { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum clock drift, as a fraction of real time. 0.01 is 36 s per hour.</summary>
    public double MaxDrift { get; init; } = 0.01;

    /// <summary>When a lease expires on the shard's clock, given when the shard handled the renewal.</summary>
    public virtual TimeSpan LeaseEnd(TimeSpan handledAt) => handledAt + Lease;

    /// <summary>When a lease expires on the client's clock, given when the client sent the renewal.</summary>
    public virtual TimeSpan HeldUntil(TimeSpan sentAt, TimeSpan receivedAt, TimeSpan lease) =>
        sentAt + (lease * ((1 - MaxDrift) / (1 + MaxDrift)));

    /// <summary>Whether a shard may still grant and renew, given the start time of its last successful check.</summary>
    public virtual bool HasAuthority(TimeSpan checkedAt, TimeSpan now) => now < checkedAt + Authority;

    /// <summary>
    /// Whether a shard may revoke a lease: the lease has expired, and a check that began afterward found no successor. Without that check,
    /// the client might already have reclaimed its lock from a successor that this activation does not know about.
    /// </summary>
    public virtual bool MayExpire(TimeSpan leaseEnd, TimeSpan checkedAt, TimeSpan now) => now >= leaseEnd && checkedAt >= leaseEnd;

    /// <summary>
    /// How long a new activation waits for a client that does not check in: the old activation may have renewed its lease until its
    /// authority ended, and the lease lasts from then on.
    /// </summary>
    public virtual TimeSpan RecoveryWait => Lease + AuthorityWait;

    /// <summary>How long after a takeover the previous activation may still grant, unaware that it was replaced.</summary>
    public virtual TimeSpan AuthorityWait => Authority * ((1 + MaxDrift) / (1 - MaxDrift));

    /// <summary>When a stored lease expires in a new activation, given the last moment at which a predecessor may renew it.</summary>
    public virtual TimeSpan RestoredLeaseEnd(TimeSpan aloneAt, TimeSpan lease) => aloneAt + lease;
}
