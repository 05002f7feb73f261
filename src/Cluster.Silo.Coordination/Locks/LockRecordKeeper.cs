using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>
/// Keeps each shard's record in a store that all silos can use, and a note of its epoch in the other store. Runs on every silo. Its view of
/// the other silos only decides where records are stored; safety does not depend on it.
/// </summary>
internal sealed class LockRecordKeeper(
    IServiceProvider services,
    LockRecordPreference preference,
    LockHost host,
    IClusterMembershipService membership,
    IClusterManifestProvider manifests,
    BackgroundClock clock,
    TimeProvider time,
    IFatalErrorHandler fatal) : SiloLoop(fatal)
{
    /// <summary>Silos that start together occasionally conflict, which is not worth a warning.</summary>
    private const int FailuresUntilWarning = 3;

    private static readonly TimeSpan RoundInterval = Schedule.LockRecords.Interval;
    private static readonly TimeSpan RowTimeout = TimeSpan.FromSeconds(2);
    private static readonly GrainType ShardType = GrainType.Create(LockShardGrain.TypeName);

    private readonly RegisterConfigurations? _configurations = services.GetService<RegisterConfigurations>();
    private readonly bool[] _isDue = new bool[LockShards.Count];
    private readonly bool[] _wasCompared = new bool[LockShards.Count];
    private RecordHome? _reached;
    private int _roundsAsTwo;

    /// <summary>The store in which this silo last found all shards' records, or null before the first full pass.</summary>
    public RecordHome? Reached => _reached;

    public RecordStores StoresOf(int shard) => new(
        new LockShardRow(services.GetRequiredKeyedService<IGrainStorage>("Default"), shard),
        _configurations is null ? null : new LockShardRegister(services.GetRequiredService<RegisterDispatcher>(), _configurations, shard),
        trustsRow: !preference.WantsRegisters);

    /// <summary>
    /// Reconciles a shard's two stores before its first activation on this silo, because all silos' registers may have been restored from a
    /// copy. An unavailable database delays the activation only briefly.
    /// </summary>
    public async Task PrepareAsync(int shard)
    {
        if (!preference.WantsRegisters || Volatile.Read(ref _wasCompared[shard]))
            return;

        // Wait for the registers first, so that the timeout below applies to the row.
        await StoresOf(shard).FindAsync();
        var comparing = Task.Run(() => ReconcileAsync(shard, DesiredHome()));
        comparing.Ignore(); // the loop retries, and logs persistent failures
        await ((Task)comparing).WaitAsync(RowTimeout, host.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Schedules a shard's new epoch to be noted in the standby store.</summary>
    public void Note(int shard) => Volatile.Write(ref _isDue[shard], true);

    protected override async Task RunAsync(CancellationToken stopping)
    {
        if (_configurations is null)
            return;

        // Silos begin at different shards, and so share the work.
        var first = (int)((uint)Guid.NewGuid().GetHashCode() % LockShards.Count);
        var (goal, failures, probed, probedAt) = ((RecordHome?)null, 0, first, 0L);
        while (true)
        {
            await clock.WaitAsync(Schedule.LockRecords, stopping);
            var wanted = DesiredHome();
            WarnOfTwoSilos(_configurations.Latest);
            if (!MayWrite(_configurations, wanted))
                continue;
            if (wanted is not null && wanted != goal)
                Array.Fill(_isDue, true);
            goal = wanted;
            try
            {
                var isProbeDue = clock.IsDue(Schedule.LockStores, probedAt);
                if (isProbeDue)
                    (probed, probedAt) = ((probed + 1) % LockShards.Count, time.GetTimestamp());

                // If one shard needed repair, all do: a database was replaced.
                if ((failures > 0 || isProbeDue) && await ReconcileAsync(probed, wanted).WaitAsync(stopping))
                    Array.Fill(_isDue, true);
                await ReconcileDueAsync(first, wanted, stopping);
                if (wanted is { } home && (home != _reached || failures >= FailuresUntilWarning))
                    host.Logger.RecordsKept(home == RecordHome.Row ? "grain storage" : "registers");
                (_reached, failures) = (wanted ?? _reached, 0);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                if (++failures == FailuresUntilWarning)
                    host.Logger.RecordsNotCompared(failure);
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>
    /// A new silo that is alone writes no register until a lock is used. It can adopt the map of silos that join with existing registers
    /// only while it has none of its own (decision 32).
    /// </summary>
    private bool MayWrite(RegisterConfigurations configurations, RecordHome? wanted)
    {
        if (!configurations.Serving.IsCompleted)
            return false;
        return wanted == RecordHome.Row || host.Shards > 0 || configurations.Latest!.Shards[0].Members.Count >= 3;
    }

    /// <summary>Warns only after a delay, because a cluster of three has two replicas while one silo restarts.</summary>
    private void WarnOfTwoSilos(RegisterMap? map)
    {
        _roundsAsTwo = _reached == RecordHome.Register && map?.Shards[0].Members.Count == 2 ? _roundsAsTwo + 1 : 0;
        if (_roundsAsTwo == (int)(services.GetRequiredService<IOptions<ClusterRegistersOptions>>().Value.ReplaceAfter / RoundInterval))
            host.Logger.OnlyTwoSilos();
    }

    private async Task ReconcileDueAsync(int first, RecordHome? wanted, CancellationToken stopping)
    {
        for (var offset = 0; offset < LockShards.Count; offset++)
        {
            var shard = (first + offset) % LockShards.Count;
            if (!Interlocked.Exchange(ref _isDue[shard], false))
                continue;
            try
            {
                await ReconcileAsync(shard, wanted).WaitAsync(stopping);
            }
            catch
            {
                Note(shard);
                throw;
            }
        }
    }

    private async Task<bool> ReconcileAsync(int shard, RecordHome? wanted)
    {
        var (live, hasWritten) = await StoresOf(shard).ReconcileAsync(wanted);
        Volatile.Write(ref _wasCompared[shard], true);

        // The wait for unknown holders starts on activation. Activate now, so that shards do not each wait on first use.
        if (live.Record.IsAfterLoss)
            host.Grains.GetGrain<ILockShardGrain>(shard).CountAsync().Ignore();
        return hasWritten;
    }

    /// <summary>Chooses the row if any silo lacks or declines registers. Returns null if that is not known yet.</summary>
    private RecordHome? DesiredHome()
    {
        if (!preference.WantsRegisters)
            return RecordHome.Row;
        var known = manifests.Current.Silos;
        RecordHome? wanted = RecordHome.Register;
        var members = membership.CurrentSnapshot.Members.Values;
        foreach (var silo in members.Where(silo => silo.Status is SiloStatus.Joining or SiloStatus.Active))
        {
            if (!known.TryGetValue(silo.SiloAddress, out var manifest))
                wanted = null;
            else if (manifest.Grains.TryGetValue(ShardType, out var type) && !type.Properties.ContainsKey(LockRecordPreference.Property))
                return RecordHome.Row;
        }

        return wanted;
    }
}
