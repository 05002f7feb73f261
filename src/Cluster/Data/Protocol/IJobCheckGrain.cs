namespace Cluster.Data;

/// <summary>Checks a job's files and classes on a silo, where the job will use them. The key is 0.</summary>
[Alias("Cluster.Data.IJobCheckGrain")]
internal interface IJobCheckGrain : IGrainWithIntegerKey
{
    /// <summary>Returns a problem that would fail the job at its start, or null.</summary>
    [Alias("Check"), Idempotent, ResponseTimeout("00:00:30")]
    Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken);
}
