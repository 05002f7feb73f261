using System.Diagnostics.Metrics;
using System.Globalization;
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

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    private readonly ClusterBackupOptions _options = options.Value;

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
        var suffix = $"-{(registers.Latest!.Identity?.Number ?? Guid.Empty).ToString("N")[..8]}.backup";
        var (store, folder) = stores.Resolve($"{_options.Path!.TrimEnd('/')}/");
        var listed = await store.ListFolderAsync(folder, stopping);
        var now = time.GetUtcNow();

        // A backup from a wrong clock must not pass for the newest one.
        var own = listed.Select(file => (File: file, At: TimeOf(file.Key[folder.Length..], suffix)))
            .Where(backup => backup.At <= now + MaxInterval).ToList();
        var newest = own.Max(backup => backup.At);
        status.Backup = status.Backup! with { TakenAt = newest };
        if (!mayTake || !IsOldestSilo || newest?.UtcTicks / _options.Period.Ticks >= now.UtcTicks / _options.Period.Ticks)
            return;

        var path = store.PathOf(folder + now.ToString(TimeFormat, CultureInfo.InvariantCulture) + suffix);
        var summary = await backups.CreateAsync(path, _options.Tables, stopping);
        LogTaken(logger, path, summary.Bytes);
        status.Backup = status.Backup with { TakenAt = now };
        await StoredBackups.DeleteAsync(store, folder, [.. own.SkipLast(_options.Keep - 1).Select(backup => backup.File)], stopping);
    }

    private static DateTimeOffset? TimeOf(string name, string suffix) => DateTimeOffset.TryParseExact(
        name, $"{TimeFormat}'{suffix}'", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;

    [LoggerMessage(LogLevel.Information, "Wrote and verified the backup {Path} ({Bytes} bytes)")]
    private static partial void LogTaken(ILogger logger, string path, long bytes);

    [LoggerMessage(LogLevel.Error, "The automatic backup failed, and will be retried")]
    private static partial void LogFailed(ILogger logger, Exception exception);
}
