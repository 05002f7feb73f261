using Cluster.Data;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>The job index. After a write conflict with another activation, it rereads the state and reapplies the change.</summary>
[GrainType("jobindex")]
internal sealed class JobIndexGrain(
    [PersistentState("jobs", "Default")] IPersistentState<StoredDocument> storage,
    IOptions<ClusterDataOptions> options,
    ILogger<JobGrain> logger)
    : Grain, IJobIndexGrain
{
    /// <summary>Jobs whose records were deleted since the index was written last.</summary>
    private readonly HashSet<string> _deleted = [];

    private JobIndexRecord _index = new();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _index = JobIndexRecord.Read(storage.State);
        Forget(_index.Forgotten);
        return Task.CompletedTask;
    }

    public async Task RecordAsync(JobStatus summary, CancellationToken cancellationToken)
    {
        while (true)
        {
            var deleted = _deleted.ToArray();
            var index = _index with { Forgotten = [.. _index.Forgotten.Except(deleted)] };
            if (index.With(summary, options.Value.RememberedJobs) is not { } changed)
                return;

            try
            {
                changed.WriteTo(storage.State);
                await storage.WriteStateAsync(cancellationToken);
                var forgotten = changed.Forgotten.Except(_index.Forgotten).ToArray();
                _index = changed;
                _deleted.ExceptWith(deleted);
                Forget(forgotten);
            }
            catch (InconsistentStateException)
            {
                await storage.ReadStateAsync(cancellationToken);
                _index = JobIndexRecord.Read(storage.State);
            }
        }
    }

    public Task<JobList> FindAsync(JobFilter filter, int limit, CancellationToken cancellationToken)
    {
        var found = _index.Jobs.Reverse().Where(filter.Matches).ToArray();
        return Task.FromResult(new JobList(found.Take(limit).ToArray(), found.Length, _index.Jobs.Select(job => job.Kind).Distinct()
            .Order(StringComparer.Ordinal).ToArray()));
    }

    public Task<IReadOnlyList<string>> ListUnfinishedAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>(_index.Jobs.Where(job => !job.IsFinal).Select(job => job.Id).ToArray());

    private void Forget(IEnumerable<string> jobIds)
    {
        foreach (var jobId in jobIds)
            _ = ForgetAsync(jobId);
    }

    private async Task ForgetAsync(string jobId)
    {
        try
        {
            await GrainFactory.GetGrain<IJobGrain>(jobId).ForgetAsync(CancellationToken.None);
            _deleted.Add(jobId);
        }
        catch (Exception e)
        {
            // The next activation of the index retries.
            logger.ResumeFailed(e, jobId);
        }
    }
}
