using System.Text.Json;
using Cluster.Silo.Data.Planning;
using Cluster.Silo.Storage;
using Orleans.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>
/// Saves progress for the next driver's status reports. It is a separate document, written at most once a second while it changes and again
/// when the activation stops. A short job therefore writes none, and a killed driver loses its last second of progress.
/// </summary>
internal sealed partial class JobGrain
{
    private static readonly TimeSpan NotePeriod = TimeSpan.FromSeconds(1);

    private string? _noted;

    private static JobProgress? ReadProgress(StoredDocument document) =>
        document.Json is { } json ? JsonSerializer.Deserialize<JobProgress>(json) : null;

    /// <summary>Rereads the progress that earlier drivers saved.</summary>
    private async Task<JobProgress?> EarlierProgressAsync()
    {
        try
        {
            await progress.ReadStateAsync();
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            // Fall back to the state in memory.
            logger.ProgressFailed(e, Id);
        }

        return ReadProgress(progress.State);
    }

    /// <summary>Saves progress periodically until canceled. Does not throw.</summary>
    private async Task NoteProgressAsync(JobTracker tracker, CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(NotePeriod, time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
                return;

            await NoteAsync(tracker);
        }
    }

    private async Task NoteAsync(JobTracker tracker)
    {
        var wanted = JsonSerializer.Serialize(tracker.Progress());
        if (wanted == _noted)
            return;

        try
        {
            progress.State.Json = wanted;
            await progress.WriteStateAsync();
            _noted = wanted;
        }
        catch (InconsistentStateException)
        {
            await MergeProgressAsync(tracker);
        }
        catch (Exception e)
        {
            // The next save retries. The job does not depend on this document.
            logger.ProgressFailed(e, Id);
        }
    }

    /// <summary>
    /// Merges progress that an earlier driver wrote late. Ignores a later driver's progress, because this driver will then be fenced.
    /// </summary>
    private async Task MergeProgressAsync(JobTracker tracker)
    {
        if (await EarlierProgressAsync() is { } found && found.Epoch < tracker.Epoch)
            tracker.MergeProgress(found);
    }
}
