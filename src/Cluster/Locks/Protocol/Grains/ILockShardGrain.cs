using Cluster.Messaging.Hosting;
using Orleans.Concurrency;

namespace Cluster.Locks.Protocol;

/// <summary>A shard of locks; its key is the shard's number. Any shard's grain takes messages for all shards on its silo.</summary>
[Alias("Cluster.Locks.ILockShardGrain")]
internal interface ILockShardGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Passes requests to the shards on the grain's silo. The client retransmits with up-to-date content, so the call itself has a short
    /// timeout and is not retried.
    /// </summary>
    [Alias("Exchange"), ResponseTimeout("00:00:01")]
    Task<LockBatchReply> ExchangeAsync(LockBatch batch);

    /// <summary>Serves a stored lease. Every call can be repeated, and a waiting request keeps its queue position while it is.</summary>
    [Alias("Lease"), ResponseTimeout("00:00:03")]
    Task<LeaseAnswer> LeaseAsync(LeaseCall call);

    /// <summary>Returns the first <paramref name="limit"/> matching locks by name, and the total number of matches.</summary>
    [Alias("Find"), ReadOnly, Idempotent]
    Task<LockList> FindAsync(LockFilter filter, int limit);

    /// <summary>Returns the shard's current usage, and its counters since activation.</summary>
    [Alias("Count"), ReadOnly, Idempotent]
    Task<LockStatistics> CountAsync();

    /// <summary>Revokes a lock from its current holders. Returns null if it is not held.</summary>
    [Alias("Break")]
    Task<LockBreakRecord?> BreakAsync(LockKey key, string by, string reason, string? ifMatch);

    /// <summary>
    /// Returns a lock's exclusive holder, and notifies the client at the route <paramref name="watcher"/> of changes for a few seconds.
    /// Notifications are best effort: a message can be lost, or the shard can move.
    /// </summary>
    [Alias("WatchHolder"), Idempotent]
    Task<HolderNews> WatchHolderAsync(LockKey key, string watcher);

    /// <summary>
    /// Returns the contended locks; with <paramref name="ofOwners"/>, only those that an owner or transaction is waiting for.
    /// </summary>
    [Alias("Waits"), ReadOnly, Idempotent, ResponseTimeout("00:00:05")]
    Task<ShardWaits> WaitsAsync(bool ofOwners);

    /// <summary>Refuses a deadlock victim's claim, if it is still waiting in this epoch.</summary>
    [Alias("RefuseDeadlocked"), Idempotent]
    Task RefuseDeadlockedAsync(long epoch, Guid session, long claim, long upgradeAttempt, string cycle);

    /// <summary>Returns the shard's audit trail of broken locks, oldest first.</summary>
    [Alias("Breaks"), ReadOnly, Idempotent]
    Task<LockBreakRecord[]> BreaksAsync();

    /// <summary>Returns the endpoint at which the silo accepts links, or null if it accepts none.</summary>
    [Alias("OfferLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> OfferLinkAsync();
}
