using Cluster.Data;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Data.Jobs;

/// <summary>A job's output: its write permissions, and the uploads that lost silos leave open in a store.</summary>
internal sealed partial class JobGrain
{
    /// <exception cref="AccessDeniedException">The calling program may not write the output.</exception>
    private void CheckAccess(string? output)
    {
        if (output is not null)
            outputs.CheckCaller(output);
    }

    /// <summary>
    /// Lists all open uploads of the output path, because a silo can die before it reports its upload ID. To spare other jobs' uploads, it
    /// does so only if a write attempt may have been lost, and before this job's end becomes visible.
    /// </summary>
    private async Task<IReadOnlyList<string>> FindLostUploadsAsync(JobState state)
    {
        var mayBeLost = _job!.Epoch > 1 || _driver?.Tracker.WriteAttempts > (state == JobState.Succeeded ? 1 : 0);
        if (!mayBeLost || _job.Spec.Output is not { } output || !StorePaths.IsStorePath(output))
            return [];

        try
        {
            var (store, key) = stores.Resolve(output);
            return await store.ListUploadsAsync(key, _stopping.Token);
        }
        catch (StoreException e)
        {
            logger.UploadsLeft(e, Id, output);
            return [];
        }
    }

    /// <summary>Call it once the job's end is stored: until then, the uploads may be those of a later driver.</summary>
    private async Task AbortUploadsAsync(string? output, IReadOnlyList<string> lost)
    {
        try
        {
            foreach (var upload in lost)
            {
                var (store, key) = stores.Resolve(output!);
                await store.AbortAsync(key, upload, CancellationToken.None);
            }
        }
        catch (StoreException e)
        {
            logger.UploadsLeft(e, Id, output!);
        }
    }
}
