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

        var listed = await GrainFactory.GetGrain<IJobIndexGrain>(0).FindAsync(new JobFilter(), int.MaxValue, cancellationToken);
        return listed.Jobs.Any(job => job.Id == Id) ? await AdoptAsync(found) : null;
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
        using var turn = await SemaphoreTurn.TakeAsync(_saving);
        var attempts = 0;
        await new Retry(time, e => e is not InconsistentStateException) { OnRetry = e => logger.SaveFailed(e, Id) }.RunAsync(
            async () =>
            {
                job.WriteTo(storage.State);
                var wanted = storage.State.Json;
                attempts++;
                try
                {
                    await storage.WriteStateAsync();
                }
                catch (InconsistentStateException) when (attempts > 1)
                {
                    await storage.ReadStateAsync();
                    if (storage.State.Json != wanted)
                        throw;
                }
            },
            _stopping.Token);

        _job = job;
    }

    private Task RecordAsync(CancellationToken cancellationToken)
    {
        var summary = Status().Summary() with { Stages = Array.Empty<StageStatus>() };
        return GrainFactory.GetGrain<IJobIndexGrain>(0).RecordAsync(summary, cancellationToken);
    }

    /// <summary>Brings the index up to date. If that cannot be done, the next activation of the job does it. Does not throw.</summary>
    private async Task RecordInIndexAsync()
    {
        var retry = Retry.Always(time, e => logger.IndexFailed(e, Id)) with { MaxAttempts = IndexTries };
        await retry.RunAsync(() => RecordAsync(_stopping.Token), _stopping.Token)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }
}
