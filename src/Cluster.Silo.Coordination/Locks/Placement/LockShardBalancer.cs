using Cluster.Locks.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Core.Internal;
using Orleans.Runtime.Placement;

namespace Cluster.Silo.Locks;

/// <summary>
/// Takes this silo's share of the active lock shards after membership has changed. A shard is never collected, so a silo that joins would
/// otherwise serve no locks. A move is an orderly hand-over, which keeps holders and waiters.
/// </summary>
internal sealed partial class LockShardBalancer(
    LockHost host,
    LockRecordKeeper records,
    IClusterMembershipService membership,
    IClusterManifestProvider manifests,
    ILocalSiloDetails local,
    IFatalErrorHandler fatal) : SiloLoop(fatal)
{
    protected override async Task RunAsync(CancellationToken stopping)
    {
        var balanced = MembershipVersion.MinValue;
        await foreach (var _ in membership.MembershipUpdates.WithCancellation(stopping))
        {
            while (membership.CurrentSnapshot is var snapshot && snapshot.Version != balanced)
            {
                // Moving a shard during crash recovery would restart its wait for unresponsive clients.
                await Task.Delay(2 * (host.Times.Lease + host.Times.Authority), host.Time, stopping);
                if (membership.CurrentSnapshot.Version == snapshot.Version && await TryTakeAsync(snapshot, stopping).WaitAsync(stopping))
                    balanced = snapshot.Version;
            }
        }
    }

    private async Task<bool> TryTakeAsync(ClusterMembershipSnapshot snapshot, CancellationToken stopping)
    {
        var known = manifests.Current.Silos;
        var active = snapshot.Members.Keys.Where(silo => snapshot.GetSiloStatus(silo) == SiloStatus.Active).ToList();
        if (!active.TrueForAll(known.ContainsKey))
            return false;
        var silos = active.Where(silo => known[silo].Grains.ContainsKey(LockShardGrain.ShardType));
        var spread = LockShardDirector.Spread(silos.Append(local.SiloAddress), snapshot);
        try
        {
            for (var shard = 0; shard < spread.Length && !stopping.IsCancellationRequested; shard++)
            {
                if (spread[shard].Equals(local.SiloAddress) && !host.Has(shard))
                    await TakeAsync(shard);
            }

            return true;
        }
        catch (Exception failure)
        {
            // Each storage provider has exceptions of its own.
            LogNotTaken(host.Logger, failure.Message);
            return false;
        }
    }

    private async Task TakeAsync(int shard)
    {
        var grain = host.Grains.GetGrain<ILockShardGrain>(shard);
        if (await host.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grain) is null)
            return;

        // A silo that cannot read the record must not take the shard from one that can.
        await records.StoresOf(shard).FindAsync();
        RequestContext.Set(IPlacementDirector.PlacementHintKey, local.SiloAddress);
        await grain.AsReference<IGrainManagementExtension>().MigrateOnIdle();
    }

    [LoggerMessage(LogLevel.Information, "This silo could not take its share of the lock shards, and will try again: {Reason}")]
    private static partial void LogNotTaken(ILogger logger, string reason);
}
