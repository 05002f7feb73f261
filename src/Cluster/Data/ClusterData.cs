using System.Runtime.ExceptionServices;
using Cluster.Data.Uploads;

namespace Cluster.Data;

/// <summary>
/// Partitioned data processing over the silos.
/// <code>
/// var result = await cluster.Data.WordCountAsync(new WordCountOptions { Paths = ["/data/books"], Output = "/data/counts.tsv" });
/// </code>
/// Calls are safe to repeat and are repeated while a silo's death keeps them from an answer, so waiting for a job outlives any one silo.
/// </summary>
public sealed partial class ClusterData
{
    private readonly IGrainFactory _grains;

    internal ClusterData(IGrainFactory grains) => _grains = grains;

    internal Uploader Uploader => new(_grains);

    private IJobIndexGrain Index => _grains.GetGrain<IJobIndexGrain>(0);

    /// <summary>
    /// Starts a job. When this returns, the job is durable: it goes on and ends once, whichever silo dies and whether or not the caller lives.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it and the range.</exception>
    public Task<DataJob> StartAsync(JobOptions options, CancellationToken cancellationToken = default) =>
        StartAsync(Guid.CreateVersion7().ToString("N"), options, cancellationToken);

    /// <summary>
    /// Starts a job under an identity of your own. With the same options, starting it again does nothing but give the handle,
    /// so a program that crashed can say the same again without running the job twice.
    /// </summary>
    /// <param name="jobId">1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>; it is new to the cluster, or belongs to a job with the same options.</param>
    /// <param name="options">What to run.</param>
    /// <param name="cancellationToken">Stops the waiting for the acceptance; the job may have been accepted all the same.</param>
    /// <exception cref="ArgumentException">An option is out of its range, or the identity belongs to a job with other options.</exception>
    public async Task<DataJob> StartAsync(string jobId, JobOptions options, CancellationToken cancellationToken = default)
    {
        JobOptionsValidation.ThrowIfInvalid(jobId, options);
        await _grains.GetGrain<IJobGrain>(jobId).SubmitAsync(JobOptionsValidation.Portable(options), cancellationToken).ConfigureAwait(false);
        return Get(jobId);
    }

    /// <summary>
    /// Asks a silo what would make a job fail at its start: an input that is not there, a folder for the output that is not, a class that cannot be loaded. Null when it
    /// finds nothing. <see cref="StartAsync(JobOptions, CancellationToken)"/> does not ask: it accepts such a job, which then fails in the same words.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it and the range.</exception>
    public async Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken = default)
    {
        JobOptionsValidation.ThrowIfInvalid(options);
        IJobCheckGrain check;
        try
        {
            check = _grains.GetGrain<IJobCheckGrain>(0);
        }
        catch (ArgumentException)
        {
            // Silos of an earlier version have no such grain; the job itself will tell.
            return null;
        }

        return await check.CheckAsync(JobOptionsValidation.Portable(options), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Uploads an assembly with mappers and reducers, and those beside it that it references and the silos lack. Silos keep the upload
    /// while a job needs it, and for a day after its last use. Pipelines and streams upload their code by themselves.
    /// </summary>
    /// <param name="assemblyFile">The path of a <c>.dll</c> on this machine, such as <c>typeof(MyMapper).Assembly.Location</c>.</param>
    /// <param name="cancellationToken">Stops the upload.</param>
    /// <returns>The value for <see cref="MapReduceOptions.Assembly"/>. It names exactly this build.</returns>
    /// <exception cref="AccessDeniedException">The silos have rules for programs, and this one lacks the role developer.</exception>
    /// <exception cref="ClusterException">The file is no assembly, or the silos take no uploads
    /// (<c>Cluster:Data:AllowUploads</c>).</exception>
    public Task<string> UploadAsync(string assemblyFile, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(assemblyFile);
        return Uploader.UploadAsync(() => LocalAssembly.WithReferences([Path.GetFullPath(assemblyFile)]), cancellationToken);
    }

    /// <summary>Counts words and waits for the result; cancelling stops the waiting and the job.</summary>
    /// <exception cref="JobFailedException">The job failed; the message says why.</exception>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it and the range.</exception>
    public Task<JobResult> WordCountAsync(
        WordCountOptions options, IProgress<JobStatus>? progress = null, CancellationToken cancellationToken = default) =>
        RunAsync(options, progress, cancellationToken);

    /// <summary>Runs a job to its end; cancelling stops the waiting and the job.</summary>
    internal async Task<JobResult> RunAsync(JobOptions options, IProgress<JobStatus>? progress, CancellationToken cancellationToken)
    {
        var job = await StartAsync(options, cancellationToken).ConfigureAwait(true);
        try
        {
            return await job.WaitAsync(progress, cancellationToken).ConfigureAwait(true);
        }
        catch (OperationCanceledException cancelled) when (cancellationToken.IsCancellationRequested)
        {
            await job.CancelAsync(CancellationToken.None).ConfigureAwait(false);
            ExceptionDispatchInfo.Throw(cancelled);
            throw;
        }
    }

    /// <summary>A handle on a job by its identity; no call is made.</summary>
    public DataJob Get(string jobId) => new(_grains, jobId);

    /// <summary>
    /// The jobs that the cluster remembers (the last 1,000 by default), newest first, without their partitions and top entries; those that ended
    /// without their stages too.
    /// </summary>
    /// <param name="limit">How many at most, 1 to 10,000.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    public async Task<IReadOnlyList<JobStatus>> ListAsync(int limit = 100, CancellationToken cancellationToken = default)
    {
        ThrowIfOutOfRange(limit);
        return await GetLiveAsync(await Index.ListAsync(limit, cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The jobs that a filter asks for among those that the cluster remembers, newest first. They are looked for where they are listed, however many there are.</summary>
    /// <param name="filter">Which jobs.</param>
    /// <param name="limit">How many at most, 1 to 10,000.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    public async Task<JobList> FindAsync(JobFilter filter, int limit = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        ThrowIfOutOfRange(limit);
        var found = await Index.FindAsync(filter, limit, cancellationToken).ConfigureAwait(false);
        return found with { Jobs = await GetLiveAsync(found.Jobs, cancellationToken).ConfigureAwait(false) };
    }

    private static void ThrowIfOutOfRange(int limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 10_000);
    }

    /// <summary>The index knows of a job that has not ended only that.</summary>
    private async Task<IReadOnlyList<JobStatus>> GetLiveAsync(IEnumerable<JobStatus> listed, CancellationToken cancellationToken) =>
        await Task.WhenAll(listed.Select(job => job.IsFinal ? Task.FromResult(job) : GetLiveAsync(job, cancellationToken))).ConfigureAwait(false);

    private async Task<JobStatus> GetLiveAsync(JobStatus listed, CancellationToken cancellationToken)
    {
        var live = await _grains.GetGrain<IJobGrain>(listed.Id).GetStatusAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        return (live ?? listed).Summary();
    }
}
