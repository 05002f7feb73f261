namespace Cluster.Data;

/// <summary>Looks at a job's files and classes from a silo, which sees them as the job will. The key is 0.</summary>
[Alias("Cluster.Data.IJobCheckGrain")]
internal interface IJobCheckGrain : IGrainWithIntegerKey
{
    /// <summary>What would make the job fail at its start, or null.</summary>
    [Alias("Check"), Idempotent]
    Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken);
}
