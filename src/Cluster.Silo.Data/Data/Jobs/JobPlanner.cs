using Cluster.Data;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Planning;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Silo.Stores.Results;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Determines a job's inputs, and rejects early a job that would fail later. It runs the job's code.</summary>
internal sealed class JobPlanner(
    IOptions<ClusterDataOptions> options, FileGuard guard, OutputGuard outputs, FileStores stores, PipelineTables tables,
    SiloUploads uploads, WorkerSet workers, ILogger<JobGrain> logger)
{
    private const int MaxPartitions = 1024;
    private const int AssumedCompression = 8;

    /// <exception cref="ClusterException">An input, the output or the code cannot be used.</exception>
    /// <exception cref="OrleansException">The storage failed; a later call may succeed.</exception>
    public async Task<JobInputs> PlanAsync(string jobId, JobSpec spec, int silos, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var build = await uploads.FetchAsync(spec.Assembly).WaitAsync(cancellationToken);
                return await workers.RunAsync(() => Plan(spec, build, silos, cancellationToken), cancellationToken);
            }
            catch (Exception e) when (StoreInputs.IsTransient(e) && attempt < JobTracker.MaxFailures)
            {
                logger.Warned(jobId, e.Message);
            }
            catch (Exception e) when (e is not (OperationCanceledException or OrleansException))
            {
                // Planning reads user files and runs user code, so a retry would fail in the same way.
                var isExplained = e is InputException or ResultException or JobCodeException;
                throw new ClusterException(isExplained ? e.Message : $"The job cannot be planned: {e.GetType().Name}: {e.Message}");
            }
        }
    }

    private JobInputs Plan(JobSpec spec, UploadedBuild? build, int silos, CancellationToken cancellationToken)
    {
        using var code = JobCode.Load(spec, build, options.Value);
        var output = outputs.CheckAsync(spec.Output, cancellationToken).GetAwaiter().GetResult();
        guard.CheckInputs(spec.Paths, cancellationToken);
        var (files, planned) = code.ListInputs(new StoreInputs(stores, cancellationToken), tables, cancellationToken);
        if (files.Any(file => file.Path == output))
            throw new ResultException($"The output {spec.Output} is among the inputs. Give it another name or another folder.");

        silos = Math.Min(silos, UsefulSilos(spec, files));
        return new JobInputs(
            files.ToArray(),
            planned,
            SplitPlanner.EffectiveSize(spec.SplitBytes, files.Sum(file => file.Length), silos * options.Value.Workers),
            spec.Partitions ?? Math.Clamp(silos * JobPlan.PartitionsPerSilo, 1, MaxPartitions),
            code.Shuffles);
    }

    /// <summary>
    /// How many silos a job has work for, whatever the size of the cluster. A job that asks for small splits or many partitions gets a
    /// silo for every two of them.
    /// </summary>
    public int UsefulSilos(JobSpec spec, IReadOnlyList<InputFile> files)
    {
        double bytes = files.Sum(file => file.Length * (file.IsParquet || file.Format is { IsCompressed: true } ? AssumedCompression : 1));
        var tasks = Math.Max(bytes / spec.SplitBytes, spec.Partitions ?? 1);
        return (int)Math.Min(int.MaxValue, Math.Ceiling(Math.Max(bytes / options.Value.BytesPerSilo, tasks / JobPlan.PartitionsPerSilo)));
    }

    /// <summary>
    /// Returns a problem that would prevent planning, or null. Does not read the files, and may miss problems that are slow to find.
    /// </summary>
    public async Task<JobProblem?> CheckAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        // File access and user constructors may be slow, so they must run off the caller's scheduler.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            JobCode.Load(spec, await uploads.FetchAsync(spec.Assembly), options.Value).Dispose();
            await outputs.CheckAsync(spec.Output, cancellationToken);
            guard.CheckRead(spec.Paths);
            InputListing.Check(spec.Paths.Where(Path.IsPathFullyQualified), cancellationToken);
            InputListing.List([.. spec.Paths.Where(StorePaths.IsStorePath)], new StoreInputs(stores, cancellationToken), cancellationToken);
            return null;
        }
        catch (Exception e) when (StoreInputs.IsTransient(e))
        {
            // The job retries, and reports the failure if it lasts.
            return null;
        }
        catch (JobCodeException e)
        {
            return new JobProblem(e.Option, e.Message);
        }
        catch (ResultException e)
        {
            return new JobProblem(nameof(spec.Output), e.Message);
        }
        catch (InputException e)
        {
            return new JobProblem(nameof(spec.Paths), e.Message);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    public static JobPlan PlanOf(string jobId, JobRecord job, string? traceParent) => new()
    {
        JobId = jobId,
        Spec = job.Spec,
        Files = job.Files!,
        Tables = job.Tables,
        SplitBytes = job.SplitBytes,
        Partitions = job.Partitions,
        Shuffles = job.Shuffles,
        TraceParent = traceParent,
    };
}

/// <summary>What planning adds to a <see cref="JobRecord"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobInputs")]
internal sealed record JobInputs(InputFile[] Files, JobTables? Tables, long SplitBytes, int Partitions, int Shuffles);
