using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Silo.Messaging;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Executes the driver's effects. Everything here runs on the grain's scheduler.</summary>
internal sealed partial class SagaGrain
{
    private readonly List<(long Write, TaskCompletionSource<bool> Signal)> _waiting = [];
    private RegisterVersion _version;

    /// <summary>Advances the driver and executes its effects. Call this after every input to the driver.</summary>
    private void Pump()
    {
        if (_driver is not { } driver || _stopping.IsCancellationRequested)
            return;
        foreach (var effect in driver.Advance(Now))
        {
            switch (effect)
            {
                case SagaEffect.Save save:
                    _ = ObserveAsync(SaveAsync(driver, save.Record));
                    break;
                case SagaEffect.Run run:
                    _ = ObserveAsync(RunAsync(driver, run.Step, isCompensation: false));
                    break;
                case SagaEffect.Compensate compensate:
                    _ = ObserveAsync(RunAsync(driver, compensate.Step, isCompensation: true));
                    break;
                case SagaEffect.Withdraw withdraw:
                    _runs.GetValueOrDefault(withdraw.Step)?.Withdraw();
                    break;
                case SagaEffect.RetryNow hurry:
                    _runs.GetValueOrDefault(hurry.Step)?.RetryNow();
                    break;
                case SagaEffect.Deliver deliver:
                    _ = ObserveAsync(DeliverAsync(driver, deliver.Message));
                    break;
                case SagaEffect.Settle:
                    Settled(driver.Durable!);
                    break;
            }
        }

        SetAlarm();
        Changed();
    }

    /// <summary>Awaits background work. An unexpected exception stops the driver, and the next one resumes from the record.</summary>
    private async Task ObserveAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception) when (_stopping.IsCancellationRequested)
        {
            // The grain is deactivating and must not call Orleans. The next activation resumes from the stored record.
        }
        catch (Exception e)
        {
            // The shard's next check reactivates the saga.
            logger.DrivingFailed(e, Id);
            GiveUp();
        }
    }

    private async Task SaveAsync(SagaDriver driver, SagaRecord record)
    {
        var isWritten = _isLoaded ? await WriteAsync(driver, record) : await TryCreateAsync(driver, record);
        if (driver != _driver)
            return;
        if (!isWritten)
        {
            driver.Fenced();
            logger.Fenced(Id);
            GiveUp();
            return;
        }

        // A saga that wakes up gets another entry, because its shard has stopped calling it.
        var isNew = _loaded is null && driver.LastWrite == 0;
        if (isNew || driver.Durable is { IsIdle: true })
            services.Lister.Add(record.EntryOf(Id));
        if (isNew)
            await AdmitAsync(record);
        var hadEnded = Known is null or { IsFinal: true };
        driver.Saved();
        if (record.IsFinal && !hadEnded)
        {
            logger.Ended(Id, record.Kind, record.State.ToString(), record.Failure);
            services.Telemetry.Ended(record.Kind, record.State, Now - record.StartedAt);
        }

        Wake(driver.LastWrite);
        Pump();
    }

    /// <summary>Writes the record, retrying while the outcome is unknown. Returns false if another driver has written.</summary>
    private Task<bool> WriteAsync(SagaDriver driver, SagaRecord record) =>
        new Retry(services.Time, e => e is ClusterException) { OnRetry = e => logger.StorageFailed(e, Id) }
            .RunAsync(() => TryWriteAsync(driver, record), _stopping.Token);

    private async Task<bool> TryWriteAsync(SagaDriver driver, SagaRecord record)
    {
        // The version belongs to the current driver. Once this activation has reloaded the record, an old driver must not use or set it.
        if (driver != _driver)
            return false;

        // If an earlier attempt did succeed, this one finds its own stamp in the register.
        TimeSpan? timeToLive = record.IsSettled ? services.KeepFor : null;
        var result = await Register.CompareAndSetAsync(_version, record, timeToLive, _stopping.Token);
        if (driver != _driver || (!result.Succeeded && result.Current.Value?.Stamp != record.Stamp))
            return false;
        _version = result.Current.Version;
        return true;
    }

    /// <summary>Writes the first record once, without knowing whether the saga exists. Drops the driver unless that succeeds.</summary>
    private async Task<bool> TryCreateAsync(SagaDriver driver, SagaRecord record)
    {
        try
        {
            if (await TryWriteAsync(driver, record))
                return true;
        }
        catch (ClusterException e)
        {
            _waiting.ForEach(waiting => waiting.Signal.TrySetException(e));
        }

        StopDriving();
        return false;
    }

    /// <summary>A new saga waits while its shard takes no entries, so that a full one runs no more sagas.</summary>
    private async Task AdmitAsync(SagaRecord record)
    {
        _isLoaded = true;
        services.Telemetry.Started(record.Kind);
        while (services.Lister.IsBehind(Id) && !await services.Lister.TryFlushAsync(SagaShards.Of(Id)))
            await Task.Delay(TimeSpan.FromSeconds(1), services.Time, _stopping.Token);
    }

    private void Settled(SagaRecord record)
    {
        StopDriving();
        (_loaded, _problem) = (record, null);
        Settle(record);
    }

    private void Settle(SagaRecord record)
    {
        services.Lister.Add(record.EntryOf(Id));
        DelayDeactivation(TimeSpan.Zero);
        this.DeactivateSoon(() => _driver is null);
    }

    /// <summary>Discards the cached state, which may be stale, and deactivates. A later call reloads the record.</summary>
    private void GiveUp()
    {
        StopDriving();
        (_isLoaded, _loaded) = (false, null);
        if (_stopping.IsCancellationRequested)
            return;
        DelayDeactivation(TimeSpan.Zero);
        DeactivateOnIdle();
    }

    /// <summary>Drops the driver. Running attempts are withdrawn, and their results are ignored.</summary>
    private void StopDriving()
    {
        if (_driver is null)
            return;
        _alarm?.Dispose();
        (_driver, _alarm) = (null, null);
        services.Telemetry.Driving(-1);
        foreach (var run in _runs.Values)
            run.Withdraw();
        _runs.Clear();
        Wake(null);
        Changed();
    }

    /// <summary>Waits until the driver's changes are durable. Returns false if this activation no longer drives the saga.</summary>
    private Task<bool> DurableAsync(CancellationToken cancellationToken) =>
        _driver is { } driver ? DurableAsync(driver, driver.NextWrite, cancellationToken) : Task.FromResult(false);

    private Task<bool> DurableAsync(SagaDriver driver, long write, CancellationToken cancellationToken)
    {
        if (driver != _driver)
            return Task.FromResult(driver.LastWrite >= write);
        if (driver.LastWrite >= write)
            return Task.FromResult(true);
        var signal = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Add((write, signal));
        return signal.Task.WaitAsync(cancellationToken);
    }

    private void Wake(long? written)
    {
        foreach (var (_, signal) in _waiting.Where(waiting => written is null || waiting.Write <= written).ToArray())
            signal.TrySetResult(written is not null);
        _waiting.RemoveAll(waiting => waiting.Signal.Task.IsCompleted);
    }

    private void Changed()
    {
        _changes++;
        _changed.Raise();
        ReportStatus();
    }
}
