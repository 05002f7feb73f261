namespace Cluster.Silo.Backup;

/// <summary>
/// A consistent cut of all silos' replicas. Each silo withholds its responses before it copies its replicas, and none resumes until all
/// have copied. So no copy, and no database snapshot taken before the release, can depend on a change that the copies lack. A silo outside
/// the cut cannot complete a write, because every quorum includes a held member.
/// </summary>
internal sealed class ClusterCut : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Guid _id = Guid.NewGuid();
    private readonly IReadOnlyList<BackupSilo> _silos;
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _renewing;
    private volatile bool _isHeld = true;
    private bool _isLeftHeld;

    public ClusterCut(IReadOnlyList<BackupSilo> silos, TimeProvider time)
    {
        _silos = silos;
        _renewing = RenewAsync(time);
    }

    /// <summary>Holds and copies the replicas, and returns each silo's status.</summary>
    public Task<BackupHostStatus[]> FreezeAsync() => Task.WhenAll(_silos.Select(silo => silo.Host.FreezeAsync(_id)));

    /// <summary>Releases the responses. Returns false if the cut is inconsistent, as when a hold expired early.</summary>
    public Task<bool> ReleaseAsync()
    {
        _isHeld = false;
        return KeepAsync(TimeSpan.Zero);
    }

    /// <summary>Extends the hold one last time, beyond disposal. Returns false if a hold expired early.</summary>
    public async Task<bool> LeaveHeldAsync(TimeSpan hold)
    {
        await StopRenewingAsync();
        return _isLeftHeld = await KeepAsync(hold);
    }

    /// <summary>Merges a shard's copies from the silos in the plan.</summary>
    public async Task<ShardContent> ReadAsync(int shard, CutPlan plan) => ShardContent.Merge(await Task.WhenAll(_silos
        .Where(silo => plan.Present.Contains(silo.Status.Name))
        .Select(silo => ReadAsync(silo.Host, shard, isHolder: plan.Holders[shard].Contains(silo.Status.Name)))));

    public async ValueTask DisposeAsync()
    {
        await StopRenewingAsync();
        _ending.Dispose();

        // A silo that misses this drops its copy when the lease ends.
        if (!_isLeftHeld)
            await Task.WhenAll(_silos.Select(silo => silo.Host.DropAsync(_id))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(IBackupHost host, int shard, bool isHolder)
    {
        using var bytes = new MemoryStream();
        while (await host.ReadAsync(_id, shard, isHolder, (int)bytes.Length) is { Length: > 0 } piece)
            bytes.Write(piece);
        return bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
    }

    private async Task<bool> KeepAsync(TimeSpan hold) =>
        !(await Task.WhenAll(_silos.Select(silo => silo.Host.KeepAsync(_id, hold)))).Contains(false);

    private async Task RenewAsync(TimeProvider time)
    {
        while (true)
        {
            await Task.Delay(PollInterval, time, _ending.Token);

            // Ignore failures: the call that needs the lease detects that it has expired.
            Task renewal = KeepAsync(_isHeld ? FrozenReplicas.HoldFor : TimeSpan.Zero);
            await renewal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task StopRenewingAsync()
    {
        await _ending.CancelAsync();
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
