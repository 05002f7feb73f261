namespace Cluster.Data;

/// <summary>Plans, tracks and retries one job, and retains its final status. The key is the job ID.</summary>
[Alias("Cluster.Data.IJobGrain")]
internal interface IJobGrain : IGrainWithStringKey
{
    /// <summary>Persists and starts the job. Repeating the call with the same options has no effect.</summary>
    /// <exception cref="ArgumentException">The ID belongs to a job with different options.</exception>
    [Alias("Submit"), Idempotent, ResponseTimeout("00:00:30")]
    Task SubmitAsync(JobOptions options, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the job's status after <paramref name="wait"/>, or sooner if the job finishes. Returns null if the job does not exist.
    /// </summary>
    [Alias("GetStatus"), Idempotent]
    Task<JobStatus?> GetStatusAsync(TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Returns the job's options, or null if the job does not exist.</summary>
    [Alias("GetOptions"), Idempotent]
    Task<JobOptions?> GetOptionsAsync(CancellationToken cancellationToken);

    /// <summary>Cancels the job unless it has finished or is committing its result. Returns when the cancellation is durable.</summary>
    [Alias("Cancel"), Idempotent]
    Task CancelAsync(CancellationToken cancellationToken);

    /// <summary>Deletes the stored state of a finished job.</summary>
    [Alias("Forget"), Idempotent]
    Task ForgetAsync(CancellationToken cancellationToken);
}
