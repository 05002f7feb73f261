using System.Runtime.ExceptionServices;
using Cluster.Data.Uploads;

namespace Cluster.Data;

/// <summary>
/// Runs partitioned data processing jobs on the silos.
/// <code>
/// var result = await cluster.Data.WordCountAsync(new WordCountOptions { Paths = ["/data/books"], Output = "/data/counts.tsv" });
/// </code>
/// Calls are idempotent and are retried when a silo dies before it responds, so waiting for a job survives the loss of any one silo.
/// </summary>
public sealed partial class ClusterData
{
    private readonly IGrainFactory _grains;

    internal ClusterData(IGrainFactory grains) => _grains = grains;

    internal Uploader Uploader => new(_grains);

    internal IGrainFactory Grains => _grains;

    private IJobIndexGrain Index => _grains.GetGrain<IJobIndexGrain>(0);

    /// <summary>
    /// Starts a job. When the task completes, the job is durable: it continues and finishes exactly once, even if a silo or the caller
    /// dies.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of range. The message names the option and its range.</exception>
    public Task<DataJob> StartAsync(JobOptions options, CancellationToken cancellationToken = default) =>
        StartAsync(NewJobId(), options, cancellationToken);

    /// <summary>
    /// Starts a job with an ID that you choose. Calling this again with the same ID and options only returns the handle, so a program can
    /// repeat the call after a crash without running the job twice.
    /// </summary>
    /// <param name="jobId">
    /// The job ID: 1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>. It must be unused, or belong to a job with the same options.
    /// </param>
    /// <param name="options">The job to run.</param>
    /// <param name="cancellationToken">Cancels the wait. The job may still have been accepted.</param>
    /// <exception cref="ArgumentException">An option is out of range, or the ID belongs to a job with different options.</exception>
    public Task<DataJob> StartAsync(string jobId, JobOptions options, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterData));
        return SubmitAsync(jobId, options, cancellationToken);
    }

    /// <summary>
    /// Checks for problems that would fail a job as soon as it starts: a missing input, a missing output folder, or a class that cannot be
    /// loaded. Returns null if the silo finds none. <see cref="StartAsync(JobOptions, CancellationToken)"/> does not run this check; it
    /// accepts such a job, which then fails with the same message.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of range. The message names the option and its range.</exception>
    public async Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken = default)
    {
        JobOptionsValidation.ThrowIfInvalid(options);
        var check = _grains.GetGrain<IJobCheckGrain>(0);
        return await check.CheckAsync(JobOptionsValidation.Portable(options), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Uploads an assembly that contains mappers and reducers, along with any assemblies in the same folder that it references and the
    /// silos lack. The silos keep an upload while a job needs it, and for one day after its last use. Pipelines and streams upload their
    /// code automatically.
    /// </summary>
    /// <param name="assemblyFile">The path of a <c>.dll</c> on this machine, such as <c>typeof(MyMapper).Assembly.Location</c>.</param>
    /// <param name="cancellationToken">Cancels the upload.</param>
    /// <returns>The value for <see cref="MapReduceOptions.Assembly"/>. It identifies this exact build.</returns>
    /// <exception cref="AccessDeniedException">The silos have access rules, and this program lacks the <c>developer</c> role.</exception>
    /// <exception cref="ClusterException">
    /// The file is not an assembly, or the silos do not accept uploads (<c>Cluster:Data:AllowUploads</c>).
    /// </exception>
    public Task<string> UploadAsync(string assemblyFile, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(assemblyFile);
        return Uploader.UploadAsync(() => LocalAssembly.WithReferences([Path.GetFullPath(assemblyFile)]), cancellationToken);
    }

    /// <summary>Counts words and waits for the result. Canceling the call also cancels the job.</summary>
    /// <exception cref="JobFailedException">The job failed. The message gives the cause.</exception>
    /// <exception cref="ArgumentException">An option is out of range. The message names the option and its range.</exception>
    public Task<JobResult> WordCountAsync(
        WordCountOptions options, IProgress<JobStatus>? progress = null, CancellationToken cancellationToken = default)
    {
        if (options is { Output: not null })
            AmbientTransaction.ThrowIfInside(nameof(ClusterData));
        return RunAsync(NewJobId(), options, progress, cancellationToken);
    }

    internal static string NewJobId() => Guid.CreateVersion7().ToString("N");

    /// <summary>Runs a job to completion. Canceling the wait also cancels the job.</summary>
    internal async Task<JobResult> RunAsync(
        string jobId, JobOptions options, IProgress<JobStatus>? progress, CancellationToken cancellationToken)
    {
        var job = await SubmitAsync(jobId, options, cancellationToken).ConfigureAwait(true);
        try
        {
            return await job.WaitAsync(progress, cancellationToken).ConfigureAwait(true);
        }
        catch (OperationCanceledException cancelled) when (cancellationToken.IsCancellationRequested)
        {
            await _grains.GetGrain<IJobGrain>(jobId).CancelAsync(CancellationToken.None).ConfigureAwait(false);
            ExceptionDispatchInfo.Throw(cancelled);
            throw;
        }
    }

    private async Task<DataJob> SubmitAsync(string jobId, JobOptions options, CancellationToken cancellationToken)
    {
        JobOptionsValidation.ThrowIfInvalid(jobId, options);
        await _grains.GetGrain<IJobGrain>(jobId).SubmitAsync(JobOptionsValidation.Portable(options), cancellationToken)
            .ConfigureAwait(false);
        return Get(jobId);
    }

    /// <summary>Gets a handle to the job with the given ID, without contacting the cluster.</summary>
    public DataJob Get(string jobId) => new(_grains, jobId);

    /// <summary>
    /// Lists the jobs in the cluster's history (the last 1,000 by default), newest first. The statuses omit partitions and top entries, and
    /// finished jobs also omit their stages.
    /// </summary>
    /// <param name="limit">The maximum number of jobs to return, from 1 to 10,000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<JobStatus>> ListAsync(int limit = 100, CancellationToken cancellationToken = default) =>
        (await FindAsync(new JobFilter(), limit, cancellationToken).ConfigureAwait(false)).Jobs;

    /// <summary>
    /// Finds the jobs in the cluster's history that match a filter, newest first. The cluster applies the filter to its entire history.
    /// </summary>
    /// <param name="filter">The conditions that a job must meet.</param>
    /// <param name="limit">The maximum number of jobs to return, from 1 to 10,000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<JobList> FindAsync(JobFilter filter, int limit = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 10_000);
        var found = await Index.FindAsync(filter, limit, cancellationToken).ConfigureAwait(false);
        return found with { Jobs = await GetLiveAsync(found.Jobs, cancellationToken).ConfigureAwait(false) };
    }

    /// <summary>Fetches the current status of unfinished jobs, because the index does not track their progress.</summary>
    private async Task<IReadOnlyList<JobStatus>> GetLiveAsync(IEnumerable<JobStatus> listed, CancellationToken cancellationToken) =>
        await Task.WhenAll(listed.Select(job => job.IsFinal ? Task.FromResult(job) : GetLiveAsync(job, cancellationToken)))
            .ConfigureAwait(false);

    private async Task<JobStatus> GetLiveAsync(JobStatus listed, CancellationToken cancellationToken)
    {
        var live = await _grains.GetGrain<IJobGrain>(listed.Id).GetStatusAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        return (live ?? listed).Summary();
    }
}
