using System.Data.Common;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Storage;
using Cluster.Silo.Storage.Log;
using Cluster.Silo.Streams.Driving;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Cluster.Silo.Backup;

/// <summary>
/// Executes a <see cref="RestoreOrder"/> on this silo. A running silo stops. A starting silo waits until all others have stopped and the
/// seed has switched grain storage to the new state in one transaction. Only then does it open its log, or a new, empty log if its own
/// belongs to an earlier map. So no activation or cache ever sees both states.
/// </summary>
internal sealed partial class RestoreAgent(
    RestoreOrders orders,
    FrozenReplicas frozen,
    StoredReminders reminders,
    ReplicaStorage storage,
    ILocalSiloDetails local,
    IHostApplicationLifetime lifetime,
    IOptions<ClusterRegistersOptions> options,
    BackgroundClock clock,
    TimeProvider time,
    IFatalErrorHandler fatal,
    ILogger<RestoreAgent> logger) : SiloLoop(fatal)
{
    /// <summary>EX_TEMPFAIL from sysexits.h. Supervisors restart a process that exits with a nonzero code.</summary>
    public const int RestartExitCode = 75;

    private static readonly TimeSpan WaitingInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Allows time for the response to reach the client that ordered the restore.</summary>
    private static readonly TimeSpan StopAfter = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim _wake = new(0);
    private long _startedAfter;
    private Guid? _stopsFor;

    public void Wake() => _wake.Release();

    public override void Participate(ISiloLifecycle lifecycle)
    {
        if (!orders.IsSupported)
            return;
        base.Participate(lifecycle);
        clock.Alerted += Wake;
        lifecycle.Subscribe(nameof(RestoreOrder), GrainDatabaseUpgrade.Stage + 1, PrepareAsync, ReportEndAsync);
    }

    public override void Dispose()
    {
        base.Dispose();
        clock.Alerted -= Wake;
        _wake.Dispose();
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        // A silo that was cut off and declared dead may find an order only after it took effect.
        RestoreOrder? order;
        while ((order = await TryReadAsync().WaitAsync(stopping)) is null || !(order.IsPending || order.Applied > _startedAfter))
            await _wake.WaitAsync(clock.IntervalOf(Schedule.RestoreOrders), stopping);

        _stopsFor = order.Id;
        LogStopping(logger);
        if (order.IsRecovery)
            frozen.RejectPermanently();
        await Task.Delay(StopAfter, time, stopping);
        Environment.ExitCode = RestartExitCode;
        lifetime.StopApplication();
    }

    private async Task<RestoreOrder?> TryReadAsync()
    {
        try
        {
            return (await orders.ReadAsync()).Order;
        }
#pragma warning disable CA1031 // The storage health check reports outages. A restore waits indefinitely for this silo.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogUnreadable(logger, failure);
            return null;
        }
    }

    private async Task ReportEndAsync(CancellationToken cancellationToken)
    {
        if (_stopsFor is { } id)
            await ReportEndAsync(id);
    }

    private Task ReportEndAsync(Guid id) => orders.ChangeAsync(id, order => order with { Ended = [.. order.Ended.Union([local.Name])] });

    private async Task PrepareAsync(CancellationToken cancellationToken)
    {
        var (order, eTag) = await orders.ReadAsync();
        var reported = "";
        for (; order is { IsPending: true } or { AwaitsReminders: true, Abandoned: null }; (order, eTag) = await orders.ReadAsync())
        {
            var step = order.IsPending ? StepAsync(order, eTag!) : ReplaceRemindersAsync(order, eTag!, cancellationToken);
            if (await step is not { } awaited)
                continue;
            if (awaited != reported)
                LogWaiting(logger, reported = awaited);
            await Task.Delay(WaitingInterval, time, cancellationToken);
        }

        _startedAfter = order?.Applied ?? 0;
        if (order is { Applied: > 0 })
            Switch(order);
        StagedState.DeleteAll(storage.Folder);
    }

    /// <summary>Performs this starting silo's next step of an order, or returns the names of the silos that it must wait for.</summary>
    private async Task<string?> StepAsync(RestoreOrder order, string eTag)
    {
        var givenUp = RegisterMaster.GivenUp(options.Value);
        var running = order.Silos.Except(order.Ended).Except(givenUp).ToList();
        var staged = new StagedState(storage.Folder, order.Id);
        if (running.Contains(local.Name))
        {
            // The previous process was killed. Its folder lock shows whether it has exited.
            RequireFolderFree();
            await ReportEndAsync(order.Id);
        }
        else if (order.Seed == local.Name ? !staged.IsWaiting : givenUp.Contains(order.Seed))
        {
            await AbandonAsync(order, $"{order.Seed} had the new state on its disk, and has lost it or was given up.");
        }
        else if (order.Seed == local.Name && running.Count == 0)
        {
            await ApplyAsync(order, eTag, staged);
        }
        else
        {
            return BackupHosts.Join(running.Count > 0 ? running : [order.Seed]);
        }

        return null;
    }

    private async Task ApplyAsync(RestoreOrder order, string eTag, StagedState staged)
    {
        try
        {
            await orders.Storage.ReplaceAsync(
                [
                    (RestoreOrder.StateName, RestoreOrder.Grain, (order with { Applied = order.Floor }).ToString()),
                    (RegisterMapStorage.StateName, RegisterMapStorage.Key, staged.Map.ToString()),
                    .. LockEpochs.Rows(staged.LockRecords),
                    .. staged.Catalog,
                    .. order.IsRecovery ? [] : new[] { StreamStorage.MarkOf(order.Id) },
                ],
                eTag,
                order.IsRecovery ? null : staged.Rows);
        }
        catch (DbException refusal) when (!refusal.IsTransient)
        {
            await AbandonAsync(order, $"The database of grain storage refused the new state: {refusal.Message}");
        }
    }

    /// <summary>Reminders may be in another database, so they follow the transaction. Returns the seed's name if it is awaited.</summary>
    private async Task<string?> ReplaceRemindersAsync(RestoreOrder order, string eTag, CancellationToken cancellationToken)
    {
        if (order.Seed != local.Name && !RegisterMaster.GivenUp(options.Value).Contains(order.Seed))
            return order.Seed;

        if (new StagedState(storage.Folder, order.Id) is { IsWaiting: true, Reminders: { } saved })
            await reminders.ReplaceAsync(saved, cancellationToken);
        try
        {
            await orders.WriteAsync(order with { AwaitsReminders = false }, eTag);
        }
        catch (InconsistentStateException)
        {
            // Another silo has also found that the seed is given up.
        }

        return null;
    }

    private Task AbandonAsync(RestoreOrder order, string reason)
    {
        LogAbandoned(logger, reason);
        return orders.ChangeAsync(order.Id, pending => pending with { Abandoned = reason });
    }

    /// <summary>Sets aside a log that predates the last restore, however late its disk reappears. Safe to repeat after a crash.</summary>
    private void Switch(RestoreOrder order)
    {
        var staged = new StagedState(storage.Folder, order.Id);
        var isSeed = order.Abandoned is null && staged.IsWaiting;
        var isOld = new RegisterMapFile(storage.Folder).Latest is { } kept && kept.Identity.FirstEpoch < order.Applied;
        if (isOld || (isSeed && Directory.Exists(storage.Folder)))
        {
            RequireFolderFree();
            var aside = StagedState.SetAside(storage.Folder, time.GetUtcNow());
            LogSetAside(logger, aside);
        }

        if (isSeed)
            staged.PutInPlace();
    }

    private void RequireFolderFree() => new PhysicalLogDirectory(storage.Folder).Dispose();

    [LoggerMessage(Level = LogLevel.Warning, Message = "A restore or recovery was ordered. This silo stops; start it again")]
    private static partial void LogStopping(ILogger logger);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Could not check for a restore order")]
    private static partial void LogUnreadable(ILogger logger, Exception failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A restore or recovery waits for these silos to restart: {Silos}. Name any that is gone in Cluster:Registers:GivenUp")]
    private static partial void LogWaiting(ILogger logger, string silos);

    [LoggerMessage(Level = LogLevel.Error, Message = "A restore or recovery is abandoned, and the previous state is kept. {Reason}")]
    private static partial void LogAbandoned(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This silo's registers are from before a restore or recovery. They were moved to {Folder}, which may be deleted")]
    private static partial void LogSetAside(ILogger logger, string folder);
}
