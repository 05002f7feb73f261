using Cluster.Backup;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Silo.Backup;

/// <summary>Writes the state of the running cluster as a backup file.</summary>
internal sealed class BackupSource(
    BackupHosts hosts, RestoreOrders orders, RegisterConfigurations configurations, OmittedFiles files, StoredReminders reminders,
    IOptions<ClusterOptions> cluster, TimeProvider time)
{
    /// <summary>How long a backup waits for shards that are changing their replicas.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Writes wait while the database takes its snapshot.</summary>
    private static readonly TimeSpan SnapshotWithin = TimeSpan.FromSeconds(2);

    /// <summary>Returns the files of tables that the backup names. The caller must copy them, unless they are inline.</summary>
    public async Task<IReadOnlyList<BackupContent.TableCopy>> WriteAsync(
        Stream to, BackupParts without, TableCut tables, bool isInline, CancellationToken cancellationToken)
    {
        using var writer = new BackupWriter(to, cancellationToken);
        var hasTables = !without.HasFlag(BackupParts.Tables);
        var (plan, takenAt, copies) = await WriteStateAsync(writer, without, hasTables ? tables : null, isInline, cancellationToken);
        if (isInline)
            await InlineCopies.WriteAsync(writer, copies, tables, cancellationToken);

        await EndAsync(writer, plan, takenAt, await files.DescribeAsync(without, cancellationToken));
        return copies;
    }

    /// <summary>Writes only the registers of a cut.</summary>
    public async Task WriteRegistersAsync(Stream to, ClusterCut cut, CutPlan plan, CancellationToken cancellationToken)
    {
        using var writer = new BackupWriter(to, cancellationToken);
        await WriteRecordsAsync(writer, cut, plan, rows: null, [], cancellationToken);
        await EndAsync(writer, plan, time.GetUtcNow(), []);
    }

    private async Task<(CutPlan Plan, DateTimeOffset TakenAt, BackupContent.TableCopy[] Copies)> WriteStateAsync(
        BackupWriter writer, BackupParts without, TableCut? tables, bool isInline, CancellationToken cancellationToken)
    {
        await using var rows = await orders.Storage.OpenSnapshotAsync(cancellationToken);

        // The first read replays whole logs, so it precedes the pause of writes.
        var versions = tables is null ? null : await tables.ReadAsync(cancellationToken);
        var hasReminders = reminders.IsConfigured && !without.HasFlag(BackupParts.Reminders);
        var began = time.GetTimestamp();
        do
        {
            var (silos, _) = await hosts.AskAsync();
            if (Plan([.. silos.Select(silo => silo.Status)]) is not null)
            {
                var earlier = hasReminders ? await reminders.ReadAsync() : [];
                await using var cut = new ClusterCut(silos, time);
                var takenAt = time.GetUtcNow();
                if (await TryCutAsync(cut, SnapshotAsync) is { } plan)
                {
                    // Reminders have no snapshot. A grain's state may count on one that was added just before the cut, or removed after it.
                    var later = hasReminders ? await reminders.ReadAsync() : [];
                    var content = await ListTablesAsync();
                    if (hasReminders)
                        content.Add(new BackupContent.Reminders([.. later.UnionBy(earlier, one => (one.GrainId, one.ReminderName))]));

                    writer.Tables = isInline ? SavedTables.Of(content).Describe() : [];
                    await WriteRecordsAsync(writer, cut, plan, rows, content, cancellationToken);
                    return (plan, takenAt, [.. content.OfType<BackupContent.TableCopy>()]);
                }
            }

            await Task.Delay(Pause, time, cancellationToken);
        }
        while (time.GetElapsedTime(began) < RetryTimeout);

        throw new ClusterException(
            $"For {RetryTimeout.TotalSeconds:0} s there was no moment at which grain storage and a majority of each register's replicas "
            + $"answered{(tables is null ? "" : ", and no table changed")}. No backup was written. "
            + "See 'cluster status'; if disks are permanently lost, run 'cluster recover'.");

        async Task<List<BackupContent>> ListTablesAsync()
        {
            if (tables is null || versions!.Tables.Count + tables.Damage.Count == 0)
                return [];

            List<BackupContent> content = [new BackupContent.Catalog(versions.Catalog)];
            if (isInline)
                content.Add(new BackupContent.InlineMark());
            foreach (var table in versions.Tables)
                content.AddRange(await tables.ListAsync(table, cancellationToken));

            return content;
        }

        // Streams keep their positions in grain storage. Versions that are the same before and after its snapshot match those positions.
        async Task SnapshotAsync(CancellationToken deadline)
        {
            TableVersions? before;
            do
            {
                await rows.TakeAsync(deadline);
                (before, versions) = (versions, tables is null ? null : await tables.ReadAsync(deadline));
            }
            while (before?.IsSameAs(versions!) == false);
        }
    }

    private async Task WriteRecordsAsync(
        BackupWriter writer, ClusterCut cut, CutPlan plan, GrainRowSnapshot? rows, List<BackupContent> first,
        CancellationToken cancellationToken)
    {
        await writer.WriteAsync(new BackupContent.Floor(CutPlan.Highest(plan.Map), plan.Map.Identity.FirstEpoch));
        foreach (var content in first)
            await writer.WriteAsync(content);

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
    }

    private Task EndAsync(BackupWriter writer, CutPlan plan, DateTimeOffset takenAt, string[] omitted) =>
        writer.EndAsync(takenAt, cluster.Value.ClusterId, [.. plan.Map.MemberNames.Except(plan.Present)], omitted);

    private CutPlan? Plan(IReadOnlyList<BackupHostStatus> silos) =>
        configurations.Latest is { } map ? CutPlan.ForBackup(silos, map.Identity) : null;

    private async Task<CutPlan?> TryCutAsync(ClusterCut cut, Func<CancellationToken, Task> snapshot)
    {
        try
        {
            var frozen = await cut.FreezeAsync();
            using var deadline = new CancellationTokenSource(SnapshotWithin, time);
            await snapshot(deadline.Token);
            return await cut.ReleaseAsync() ? Plan(frozen) : null;
        }
        catch (Exception failure) when (BackupHosts.IsLost(failure) || failure is OperationCanceledException)
        {
            return null;
        }
    }
}
