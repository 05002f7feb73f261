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

    /// <summary>The newest jobs first, without their stages, partitions and top entries.</summary>
    [Alias("List"), Idempotent]
    Task<IReadOnlyList<JobStatus>> ListAsync(int limit, CancellationToken cancellationToken);

    /// <summary>Like <see cref="ListAsync"/>, but returns only the jobs that match a filter.</summary>
    [Alias("Find"), Idempotent]
    Task<JobList> FindAsync(JobFilter filter, int limit, CancellationToken cancellationToken);

    /// <summary>Lists the jobs whose last recorded state is not final.</summary>
    [Alias("ListUnfinished"), Idempotent]
    Task<IReadOnlyList<string>> ListUnfinishedAsync(CancellationToken cancellationToken);
}
