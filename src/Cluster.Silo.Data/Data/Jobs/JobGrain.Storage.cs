using Cluster.Data;
using Cluster.Silo.Storage;
using Orleans.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Persists the job.</summary>
internal sealed partial class JobGrain
{
    private const string StateName = "job";
    private const string ProgressName = "job-progress";
    private const int IndexTries = 20;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _saving = new(1);
    private Task _ending = Task.CompletedTask;

    /// <summary>
    /// Reads the record if it belongs to this job. Storage format 1 treated the IDs 42 and 042 as equal, and its records have no ID. The
    /// index resolves this, because it lists all jobs except those whose records await deletion.
    /// </summary>
    private async Task<JobRecord?> ReadOwnAsync(CancellationToken cancellationToken)
    {
        if (JobRecord.Read(storage.State) is not { } found)
            return null;

        if (found.Id is not null)
            return found.Id == Id ? found : null;

        var listed = await GrainFactory.GetGrain<IJobIndexGrain>(0).ListAsync(int.MaxValue, cancellationToken);
        return listed.Any(job => job.Id == Id) ? await AdoptAsync(found) : null;
    }

    private async Task<JobRecord> AdoptAsync(JobRecord found)
    {
        if (grainStorage is DatabaseGrainStorage database)
        {
            await database.AdoptAsync(StateName, this.GetGrainId());
            await database.AdoptAsync(ProgressName, this.GetGrainId());
        }

        return found with { Id = Id };
    }

    private async Task ForgetProgressAsync(CancellationToken cancellationToken)
    {
        if (progress.RecordExists)
            await progress.ClearStateAsync(cancellationToken);
    }

    /// <summary>
    /// Writes the record, and retries while storage fails. A failed write may have taken effect. The retry then gets an ETag conflict, and
    /// rereads the record to check whether it is this driver's own.
    /// </summary>
    /// <exception cref="InconsistentStateException">Another activation has written.</exception>
    private async Task SaveAsync(JobRecord job)
    {
        await _saving.WaitAsync();
        try
        {
            var failed = false;
            for (var pause = FirstPause; ; pause = pause * 2 < MaxDelay ? pause * 2 : MaxDelay)
            {
                job.WriteTo(storage.State);
                var wanted = storage.State.Json;
                try
                {
                    await storage.WriteStateAsync();
                    break;
                }
                catch (InconsistentStateException) when (failed)
                {
                    await storage.ReadStateAsync();
                    if (storage.State.Json == wanted)
                        break;

                    throw;
                }
                catch (Exception e) when (e is not InconsistentStateException && !_stopping.IsCancellationRequested)
                {
                    failed = true;
                    logger.SaveFailed(e, Id);
                    await Task.Delay(pause, time, _stopping.Token);
                }
            }

            _job = job;
        }
        finally
        {
            _saving.Release();
        }
    }

    private Task RecordAsync(CancellationToken cancellationToken)
    {
        var summary = Status().Summary() with { Stages = Array.Empty<StageStatus>() };
        return GrainFactory.GetGrain<IJobIndexGrain>(0).RecordAsync(summary, cancellationToken);
    }

    /// <summary>Brings the index up to date. If that cannot be done, the next activation of the job does it. Does not throw.</summary>
    private async Task RecordInIndexAsync()
    {
        var pause = FirstPause;
        for (var i = 0; i < IndexTries && !_stopping.IsCancellationRequested; i++)
        {
            try
            {
                await RecordAsync(_stopping.Token);
                return;
            }
            catch (Exception e)
            {
                // Retried below. The job's outcome is already stored.
                logger.IndexFailed(e, Id);
            }

            await Task.Delay(pause, time, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            pause = pause * 2 < MaxDelay ? pause * 2 : MaxDelay;
        }
    }
}
