using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Silo.Backup;

/// <summary>Writes the state of the running cluster as a backup file.</summary>
internal sealed class BackupSource(
    BackupHosts hosts, RestoreOrders orders, RegisterConfigurations configurations, OmittedFiles files, IOptions<ClusterOptions> cluster,
    TimeProvider time)
{
    /// <summary>How long a backup waits for shards that are changing their replicas.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Writes wait while the database takes its snapshot.</summary>
    private static readonly TimeSpan SnapshotWithin = TimeSpan.FromSeconds(2);

    public async Task WriteAsync(Stream to, CancellationToken cancellationToken)
    {
        await using var rows = await orders.Storage.OpenSnapshotAsync(cancellationToken);
        var began = time.GetTimestamp();
        do
        {
            var (silos, _) = await hosts.AskAsync();
            if (Plan([.. silos.Select(silo => silo.Status)]) is not null)
            {
                await using var cut = new ClusterCut(silos, time);
                var takenAt = time.GetUtcNow();
                if (await TryCutAsync(cut, rows) is { } plan)
                {
                    await WriteAsync(to, cut, plan, rows, takenAt, cancellationToken);
                    return;
                }
            }

            await Task.Delay(Pause, time, cancellationToken);
        }
        while (time.GetElapsedTime(began) < RetryTimeout);

        throw new ClusterException(
            $"For {RetryTimeout.TotalSeconds:0} s there was no moment at which grain storage and a majority of each register's replicas "
            + "answered. No backup was written. See 'cluster status'; if disks are permanently lost, run 'cluster recover'.");
    }

    /// <summary>Writes the registers of a cut, and the rows of grain storage where they are given.</summary>
    public async Task WriteAsync(
        Stream to, ClusterCut cut, CutPlan plan, GrainRowSnapshot? rows, DateTimeOffset takenAt, CancellationToken cancellationToken)
    {
        using var writer = new BackupWriter(to, cancellationToken);
        await writer.WriteAsync(new BackupContent.Floor(CutPlan.Highest(plan.Map), plan.Map.Identity?.FirstEpoch ?? 0));
        if (rows is not null)
        {
            foreach (var copy in await LockEpochs.ReadRowsAsync(orders.Storage))
                await writer.WriteAsync(copy);
            await foreach (var row in rows.ReadAsync())
                await writer.WriteAsync(new BackupContent.Row(row));
        }

        for (var shard = 0; shard < plan.Holders.Count; shard++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await writer.WriteAsync(shard, await cut.ReadAsync(shard, plan));
        }

        var omitted = rows is null ? [] : await files.DescribeAsync(cancellationToken);
        await writer.EndAsync(takenAt, cluster.Value.ClusterId, [.. plan.Map.MemberNames.Except(plan.Present)], omitted);
    }

    private CutPlan? Plan(IReadOnlyList<BackupHostStatus> silos) =>
        configurations.Latest is { } map ? CutPlan.ForBackup(silos, map.Identity) : null;

    private async Task<CutPlan?> TryCutAsync(ClusterCut cut, GrainRowSnapshot rows)
    {
        try
        {
            var frozen = await cut.FreezeAsync();
            using var deadline = new CancellationTokenSource(SnapshotWithin, time);
            await rows.TakeAsync(deadline.Token);
            return await cut.ReleaseAsync() ? Plan(frozen) : null;
        }
        catch (Exception failure) when (BackupHosts.IsLost(failure) || failure is OperationCanceledException)
        {
            return null;
        }
    }
}
