using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Deadlocks;
using Cluster.Transactions.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.Silo.Locks;

/// <summary>
/// Does the messaging for the <see cref="DeadlockFinder"/>. When a shard reports a waiting owner, the grain scans twice in quick
/// succession, then backs off until no owner waits. It need not be a singleton: duplicate activations pick the same victim, and the shards
/// repeat their reports, so a crash loses nothing.
/// </summary>
[Reentrant]
[GrainType("deadlockdetector")]
internal sealed class DeadlockDetectorGrain(TimeProvider time, IEnumerable<IWaitSource> further, ILogger<DeadlockDetectorGrain> logger)
    : Grain, IDeadlockDetectorGrain
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    /// <summary>A scan skips shards and clients that take longer. Their deadlocks are found once they respond again.</summary>
    private static readonly TimeSpan CollectTimeout = TimeSpan.FromMilliseconds(300);

    private readonly DeadlockFinder _finder = new();
    private readonly SortedSet<int> _suspects = [];
    private IGrainTimer _timer = null!;
    private TimeSpan _pause;
    private bool _isScanning;
    private bool _isScanRequested;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _timer = this.RegisterGrainTimer(ScanAsync, new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan)
        {
            Interleave = true,
            KeepAlive = true,
        });
        return Task.CompletedTask;
    }

    public Task SuspectAsync(int shard)
    {
        _suspects.Add(shard);
        ScheduleScan();
        return Task.CompletedTask;
    }

    public Task SuspectTransactionsAsync()
    {
        // Waits for transactional items cannot form a cycle on their own.
        if (_suspects.Count > 0)
            ScheduleScan();
        return Task.CompletedTask;
    }

    private void ScheduleScan()
    {
        _isScanRequested = true;
        if (!_isScanning)
            _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private async Task ScanAsync(CancellationToken cancellationToken)
    {
        _isScanning = true;
        try
        {
            _pause = _isScanRequested ? MinDelay : _pause * 2 < MaxDelay ? _pause * 2 : MaxDelay;
            _isScanRequested = false;
            var items = Task.WhenAll(further.Select(waits => waits.CollectAsync(CollectTimeout)));
            var claims = await Task.WhenAll(_suspects.Select(CollectAsync));
            if (_finder.ProcessScan(
                claims.OfType<ShardWaits>().SelectMany(GraphEntry.Of).Concat((await items).SelectMany(entries => entries))) is { } graph)
            {
                await BreakAsync(graph);
            }
        }
        finally
        {
            _isScanning = false;
            if (_isScanRequested || _suspects.Count > 0)
                _timer.Change(_isScanRequested ? TimeSpan.Zero : _pause, Timeout.InfiniteTimeSpan);
        }
    }

    private async Task<ShardWaits?> CollectAsync(int shard)
    {
        var waits = await GrainFactory.GetGrain<ILockShardGrain>(shard).WaitsAsync(ofOwners: true)
            .OrNullAfterAsync(CollectTimeout, time, e => logger.NoAnswer(e, $"lock shard {shard}"));
        if (waits is { Locks: [] })
            _suspects.Remove(shard);
        return waits;
    }

    private async Task BreakAsync(WaitGraph graph)
    {
        var entries = graph.Entries.ToList();
        var attempts = entries.Select(entry => entry.Transaction).OfType<TransactionOrigin>().DistinctBy(origin => origin.Id).ToList();
        var running = Task.WhenAll(further.Select(waits => waits.FindRunningAsync(attempts, CollectTimeout)));
        var standing = await Task.WhenAll(
            entries.OfType<ClaimEntry>().GroupBy(entry => (entry.Contender.Session, entry.Contender.Route)).Select(ConfirmAsync));
        var confirmed = DeadlockFinder.Confirmed(
            entries, standing.SelectMany(claims => claims).ToHashSet(), (await running).SelectMany(ids => ids).ToHashSet());
        foreach (var deadlock in confirmed.BreakAll())
        {
            var victim = deadlock.Victim;
            await GrainFactory.GetGrain<ILockShardGrain>(victim.Shard).RefuseDeadlockedAsync(
                victim.Epoch, victim.Contender.Session, victim.Contender.Claim, victim.Contender.UpgradeAttempt, deadlock.Cycle);
        }
    }

    /// <summary>Returns the claims that their client confirms. A release or withdrawal may not have reached the shard yet.</summary>
    private async Task<IEnumerable<ClaimEntry>> ConfirmAsync(IGrouping<(Guid Session, string Route), ClaimEntry> ofClient)
    {
        ClaimEntry[] entries = [.. ofClient];

        // A lease has no client to ask, and changes only at its shard.
        if (ofClient.Key.Route.Length == 0)
            return entries;

        var client = GrainFactory.GetGrain<ILockClient>(GrainId.Parse(ofClient.Key.Route, null));
        var answers = await client.ConfirmAsync([.. entries.Select(entry => entry.Question)])
            .OrNullAfterAsync(CollectTimeout, time, e => logger.NoAnswer(e, entries[0].Contender.Client));
        return answers is null ? [] : entries.Where((_, i) => answers[i]);
    }
}
