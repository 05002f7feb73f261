namespace Cluster.Data;

/// <summary>The cluster's job history. A singleton with key 0.</summary>
[Alias("Cluster.Data.IJobIndexGrain")]
internal interface IJobIndexGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Adds or updates a job's entry. A finished job stays finished. When the history is full, the oldest finished jobs are removed.
    /// </summary>
    [Alias("Record"), Idempotent]
    Task RecordAsync(JobStatus summary, CancellationToken cancellationToken);

    /// <summary>The jobs that match a filter, newest first, without their stages, partitions and top entries.</summary>
    [Alias("Find"), Idempotent]
    Task<JobList> FindAsync(JobFilter filter, int limit, CancellationToken cancellationToken);

    /// <summary>Lists the jobs whose last recorded state is not final.</summary>
    [Alias("ListUnfinished"), Idempotent]
    Task<IReadOnlyList<string>> ListUnfinishedAsync(CancellationToken cancellationToken);
}
