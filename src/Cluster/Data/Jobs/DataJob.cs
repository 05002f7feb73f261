using System.Runtime.CompilerServices;
using Cluster.Client;

namespace Cluster.Data;

/// <summary>A handle to a job. The handle holds no resources; the job lives in the cluster.</summary>
public sealed class DataJob
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(1);
    private readonly IGrainFactory _grains;

    internal DataJob(IGrainFactory grains, string id)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        _grains = grains;
        Id = id;
    }

    /// <summary>Gets the job ID.</summary>
    public string Id { get; }

    private IJobGrain Grain => _grains.GetGrain<IJobGrain>(Id);

    /// <summary>Gets the job's current status.</summary>
    /// <exception cref="JobNotFoundException">The job does not exist or has been removed from the history.</exception>
    public Task<JobStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        GetStatusAsync(TimeSpan.Zero, cancellationToken);

    /// <summary>
    /// Gets the options that the job was started with. <c>cluster.Data.StartAsync(await job.GetOptionsAsync())</c> runs it again as a new
    /// job.
    /// </summary>
    /// <exception cref="JobNotFoundException">The job does not exist or has been removed from the history.</exception>
    public async Task<JobOptions> GetOptionsAsync(CancellationToken cancellationToken = default) =>
        await Grain.GetOptionsAsync(cancellationToken).ConfigureAwait(false) ?? throw NotFound();

    /// <summary>
    /// Yields the job's current status and then its updates, at most a few times per second, ending with the final status.
    /// </summary>
    /// <exception cref="JobNotFoundException">The job does not exist or has been removed from the history.</exception>
    public async IAsyncEnumerable<JobStatus> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var status = await PollAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        yield return status;
        while (!status.IsFinal)
        {
            status = await PollAsync(PollInterval, cancellationToken).ConfigureAwait(false);
            yield return status;
        }
    }

    /// <summary>Waits for the job's result. Canceling the wait does not cancel the job.</summary>
    /// <exception cref="JobFailedException">The job failed or was canceled.</exception>
    /// <exception cref="JobNotFoundException">The job does not exist or has been removed from the history.</exception>
    public Task<JobResult> WaitAsync(CancellationToken cancellationToken = default) => WaitAsync(null, cancellationToken);

    /// <summary>
    /// Cancels the job and waits until the cancellation is durable. Has no effect if the job has finished or is already committing its
    /// result.
    /// </summary>
    public Task CancelAsync(CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(DataJob));
        return Grain.CancelAsync(cancellationToken);
    }

    internal async Task<JobResult> WaitAsync(IProgress<JobStatus>? progress, CancellationToken cancellationToken)
    {
        await foreach (var status in WatchAsync(cancellationToken).ConfigureAwait(true))
        {
            progress?.Report(status);
            if (status.IsFinal)
            {
                return status.Result ?? throw new JobFailedException(
                    status.State == JobState.Cancelled ? $"The job {Id} was canceled." : $"The job {Id} failed: {status.Error}");
            }
        }

        throw new InvalidOperationException("A job's watch ends with a final status.");
    }

    /// <summary>Busy silos can take longer than a call's deadline to evict a dead one. The job then continues on another silo.</summary>
    private Task<JobStatus> PollAsync(TimeSpan wait, CancellationToken cancellationToken) =>
        new Retry(TimeProvider.System, e => e is OutcomeUnknownException && FailoverFilter.IsTransport(e.InnerException))
        {
            Within = RetryTimeout,
        }.Every(PollInterval).RunAsync(() => GetStatusAsync(wait, cancellationToken), cancellationToken);

    private async Task<JobStatus> GetStatusAsync(TimeSpan wait, CancellationToken cancellationToken) =>
        await Grain.GetStatusAsync(wait, cancellationToken).ConfigureAwait(false) ?? throw NotFound();

    private JobNotFoundException NotFound() =>
        new($"The cluster has no job {Id}. It remembers the last jobs only (Cluster:Data:RememberedJobs).");
}
