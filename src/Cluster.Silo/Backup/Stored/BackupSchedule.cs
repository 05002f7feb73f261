using System.Diagnostics.Metrics;
using System.Globalization;
using Cluster.Backup;
using Cluster.Membership;
using Cluster.Silo.Health;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Stores;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Backup;

/// <summary>
/// Takes the automatic backups. The folder is the only state: each silo lists it, and the oldest silo adds the backup of each period.
/// </summary>
internal sealed partial class BackupSchedule(
    IOptions<ClusterBackupOptions> options, StoredBackups backups, FileStores stores, BackupHosts hosts, RegisterConfigurations registers,
    ILocalSiloDetails local, StorageStatus status, IMeterFactory meters, TimeProvider time, IFatalErrorHandler fatal,
    ILogger<BackupSchedule> logger) : SiloLoop(fatal)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>Each backup reads at least this much of the earlier copies, and enough to read all within <c>Keep</c> backups.</summary>
    private const long RereadBytes = 1L << 30;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    private readonly ClusterBackupOptions _options = options.Value;
    private DateTimeOffset? _inspected;

    private bool IsOldestSilo => local.SiloAddress.Equals(
        hosts.Members.Where(member => member.Status == SiloStatus.Active).Min(member => member.SiloAddress));

    public override void Participate(ISiloLifecycle lifecycle)
    {
        base.Participate(lifecycle);
        lifecycle.Subscribe<ClusterBackupOptions>(ServiceLifecycleStage.First, _ => CheckPathAsync());
    }

    private Task CheckPathAsync()
    {
        try
        {
            if (!string.IsNullOrEmpty(_options.Path))
                stores.Resolve(_options.Path);

            return Task.CompletedTask;
        }
        catch (StoreException e)
        {
            throw new ClusterException($"{ClusterBackupOptions.SectionName}:Path: {e.Message}", e);
        }
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        if (string.IsNullOrEmpty(_options.Path))
            return;

        status.Backup = new BackupStatus(_options.Period, null, null);
        var meter = meters.Create("Cluster.Backup");
        meter.CreateObservableGauge("cluster.backup.period", () => _options.Period.TotalSeconds, "s", "How often a backup is due.");
        meter.CreateObservableGauge(
            "cluster.backup.age", () => (time.GetUtcNow() - status.Backup.TakenAt)?.TotalSeconds ?? double.PositiveInfinity, "s",
            "The age of the newest automatic backup; infinite if there is none.");
        meter.CreateObservableGauge(
            "cluster.backup.damaged_tables", () => status.Backup.TableProblems.Count, "{table}",
            "The tables that the newest automatic backup cannot restore, or that have lost a file.");
        while (registers.Latest is null)
            await Task.Delay(Schedule.RegisterMap.Interval, time, stopping);

        // The first round only looks, because the other silos may still be starting.
        for (var (mayTake, failures) = (false, 0); ; mayTake = true)
        {
            try
            {
                await RunOnceAsync(mayTake, stopping);
                (status.Backup, failures) = (status.Backup with { Problem = null }, 0);
            }
            catch (Exception e)
            {
                // No failure of a backup may stop the silo.
                stopping.ThrowIfCancellationRequested();
                LogFailed(logger, e);
                (status.Backup, failures) = (status.Backup with { Problem = e.Message }, failures + 1);
            }

            // Each attempt pauses writes, so repeated failures back off.
            var interval = _options.Period / 10 < MaxInterval ? _options.Period / 10 : MaxInterval;
            await Task.Delay(interval * Math.Clamp(failures, 1, 10), time, stopping);
        }
    }

    private async Task RunOnceAsync(bool mayTake, CancellationToken stopping)
    {
        // The suffix changes with a restore. So an empty replacement cluster never deletes the backups that it is meant to restore.
        var suffix = $"-{registers.Latest!.Identity.Number.ToString("N")[..8]}.backup";
        var (store, folder) = stores.Resolve($"{_options.Path!.TrimEnd('/')}/");
        var listed = await store.ListFolderAsync(folder, stopping);
        var now = time.GetUtcNow();

        // A backup from a wrong clock must not pass for the newest one.
        var own = listed.Select(file => (File: file, At: TimeOf(file.Key[folder.Length..], suffix)))
            .Where(backup => backup.At <= now + MaxInterval).ToList();
        var newest = own.Max(backup => backup.At);
        status.Backup = status.Backup! with { TakenAt = newest };
        if (!IsOldestSilo)
        {
            (_inspected, status.Backup) = (null, status.Backup with { TableProblems = [] });
            return;
        }

        var period = now.UtcTicks / _options.Period.Ticks;
        if (mayTake && !(newest?.UtcTicks / _options.Period.Ticks >= period))
        {
            var path = store.PathOf(folder + now.ToString(TimeFormat, CultureInfo.InvariantCulture) + suffix);
            var summary = await TakeAsync(path, period, stopping);
            Report(now, summary);
            var expired = await FindExpiredAsync(store, [.. own.Select(backup => backup.File)], summary, stopping);
            await StoredBackups.DeleteAsync(store, folder, expired, stopping);
        }
        else if (newest is { } at && !(_inspected >= at))
        {
            // Another silo took this backup, or this one before it restarted.
            var found = await backups.InspectAsync(store.PathOf(own[^1].File.Key), CopyCheck.Lengths, stopping);
            Report(at, found.FirstOrDefault()?.Summary);
        }
    }

    private async Task<BackupSummary> TakeAsync(string path, long period, CancellationToken stopping)
    {
        var turns = 1L;
        var summary = await backups.CreateAsync(path, _options.Tables ? BackupParts.None : BackupParts.Tables, InTurn, stopping);
        foreach (var table in summary.Tables.Where(table => table.Warning is not null))
            LogWarning(logger, table.Name, table.Warning!);

        if (BackupSummary.DescribeDamage(summary.Tables) is { Length: > 0 } damage)
            LogIncomplete(logger, path, damage);
        else if (turns == 1)
            LogVerified(logger, path, summary.Bytes);
        else
            LogTaken(logger, path, summary.Bytes, turns);

        return summary;

        Predicate<BackupContent.TableCopy> InTurn(long bytes)
        {
            turns = Math.Clamp(bytes / RereadBytes, 1, _options.Keep);
            return copy => Convert.ToInt64(copy.Name[..8], 16) % turns == period % turns;
        }
    }

    private void Report(DateTimeOffset takenAt, BackupSummary? summary)
    {
        var damaged = (summary?.Tables ?? []).Where(table => table.Problem is not null || table.HasLostFile);
        var problems = damaged.Select(table => $"{table.Name}: {table.Problem ?? table.Warning}");
        (_inspected, status.Backup) = (takenAt, status.Backup! with { TakenAt = takenAt, TableProblems = [.. problems] });
    }

    /// <summary>Beyond <c>Keep</c>, a backup stays while it is the newest that has a table which the new one lacks.</summary>
    private async Task<StoredFile[]> FindExpiredAsync(
        FileStore store, StoredFile[] earlier, BackupSummary taken, CancellationToken stopping)
    {
        var lacking = taken.Tables.Where(table => table.Problem is not null).Select(table => table.Name).ToHashSet();
        var expired = new List<StoredFile>();
        foreach (var (newer, file) in Enumerable.Reverse(earlier).Index())
        {
            var found = lacking.Count == 0 ? [] : await backups.InspectAsync(store.PathOf(file.Key), CopyCheck.Lengths, stopping);
            var whole = found.SelectMany(backup => backup.Summary?.Tables ?? []).Where(table => table.Problem is null);
            var isNeeded = lacking.RemoveWhere(name => whole.Any(table => table.Name == name)) > 0;
            if (!isNeeded && newer + 1 >= _options.Keep)
                expired.Add(file);
        }

        return [.. expired];
    }

    private static DateTimeOffset? TimeOf(string name, string suffix) => DateTimeOffset.TryParseExact(
        name, $"{TimeFormat}'{suffix}'", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;

    [LoggerMessage(LogLevel.Information, "Wrote and verified the backup {Path} ({Bytes} bytes)")]
    private static partial void LogVerified(ILogger logger, string path, long bytes);

    [LoggerMessage(LogLevel.Information,
        "Wrote the backup {Path} ({Bytes} bytes). Its new copies of tables were read back, and one in {Turns} of the earlier ones")]
    private static partial void LogTaken(ILogger logger, string path, long bytes, long turns);

    [LoggerMessage(LogLevel.Error, "Wrote the backup {Path}, but it is incomplete. {Damage}")]
    private static partial void LogIncomplete(ILogger logger, string path, string damage);

    [LoggerMessage(LogLevel.Warning, "The backup found damage in the table {Table}. {Warning}")]
    private static partial void LogWarning(ILogger logger, string table, string warning);

    [LoggerMessage(LogLevel.Error, "The automatic backup failed, and will be retried")]
    private static partial void LogFailed(ILogger logger, Exception exception);
}
