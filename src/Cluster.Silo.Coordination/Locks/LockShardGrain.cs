using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>
/// Hosts a shard, and hands it over on deactivation. <see cref="LockShardPlacement"/> chooses the silo. The grain is never collected as
/// idle, because Orleans does not see the messages that reach the shard through other shards' grains.
/// </summary>
[LockShardPlacement, Reentrant, CollectionAgeLimit(AlwaysActive = true)]
[GrainType(TypeName)]
internal sealed class LockShardGrain(LockHost host, Links links, LockRecordKeeper records) : Grain, ILockShardGrain
{
    public const string TypeName = "lockshard";

    public static readonly GrainType ShardType = GrainType.Create(TypeName);

    /// <summary>How long activation is retried. Registers become available shortly after the silo starts.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private HostedShard? _shard;

    private int Index => (int)this.GetPrimaryKeyLong();

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if ((uint)this.GetPrimaryKeyLong() >= LockShards.Count)
        {
            throw new ArgumentOutOfRangeException(
                nameof(cancellationToken), this.GetPrimaryKeyLong(), $"Shards are numbered from 0 to {LockShards.Count - 1}.");
        }

        var retry = new Retry(host.Time, failure => failure is QuorumUnreachableException or InconsistentStateException);
        _shard = await (retry.Every(Pause) with { Within = WaitTimeout }).RunAsync(
            async () =>
            {
                await records.PrepareAsync(Index);
                return await HostedShard.StartAsync(Index, host, new LockShardStorage(records.StoresOf(Index)), Deactivate());
            },
            cancellationToken);

        host.Add(Index, _shard);
        records.Note(Index);
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        if (_shard is null)
            return;
        await _shard.HandOverAsync();
        host.Remove(Index, _shard);
        await _shard.DisposeAsync();
    }

    public Task<LockBatchReply> ExchangeAsync(LockBatch batch) => Task.FromResult(host.Exchange(batch));

    public Task<LeaseAnswer> LeaseAsync(LeaseCall call) => _shard!.LeaseAsync(call);

    public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult(links.Offer);

    public Task<LockList> FindAsync(LockFilter filter, int limit) => _shard!.FindAsync(filter, limit);

    public Task<HolderNews> WatchHolderAsync(LockKey key, string watcher) => Task.FromResult(_shard!.WatchHolder(key, watcher));

    public Task<ShardWaits> WaitsAsync(bool ofOwners) => Task.FromResult(_shard!.Waits(ofOwners));

    public Task RefuseDeadlockedAsync(long epoch, Guid session, long claim, long upgradeAttempt, string cycle)
    {
        _shard!.RefuseDeadlocked(epoch, session, claim, upgradeAttempt, cycle);
        return Task.CompletedTask;
    }

    public Task<LockStatistics> CountAsync() => Task.FromResult(_shard!.Count());

    public Task<LockBreakRecord?> BreakAsync(LockKey key, string by, string reason, string? ifMatch) =>
        _shard!.BreakAsync(key, by, reason, ifMatch);

    public Task<LockBreakRecord[]> BreaksAsync() => Task.FromResult(_shard!.Breaks());

    /// <summary>Returns a callback that requests deactivation and is safe to call from any thread.</summary>
    private Action Deactivate()
    {
        var context = GrainContext;
        return () =>
            context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "the lock shard has a successor"));
    }
}
