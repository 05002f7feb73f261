using Cluster.Data;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Silo.Stores.Results;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Determines a job's inputs, and rejects early a job that would fail later.</summary>
internal sealed class JobPlanner(
    IOptions<ClusterDataOptions> options, FileGuard guard, OutputGuard outputs, FileStores stores, PipelineTables tables,
    SiloUploads uploads)
{
    private const int MaxPartitions = 1024;
    private const int AssumedCompression = 8;

    /// <exception cref="InputException">An input is missing, unreadable, or not text.</exception>
    /// <exception cref="ResultException">The output path cannot be written.</exception>
    /// <exception cref="JobCodeException">The mapper or reducer cannot be loaded.</exception>
    public JobRecord Plan(JobRecord job, UploadedBuild? build, int silos, CancellationToken cancellationToken)
    {
        var spec = job.Spec;
        using var code = JobCode.Load(spec, build, options.Value);
        var output = outputs.CheckAsync(spec.Output, cancellationToken).GetAwaiter().GetResult();
        guard.CheckInputs(spec.Paths, cancellationToken);
        var (files, planned) = code.ListInputs(new StoreInputs(stores, cancellationToken), tables, cancellationToken);
        if (files.Any(file => file.Path == output))
            throw new ResultException($"The output {spec.Output} is among the inputs. Give it another name or another folder.");

        silos = Math.Min(silos, UsefulSilos(spec, files));
        return job with
        {
            Files = files,
            Tables = planned,
            SplitBytes = SplitPlanner.EffectiveSize(spec.SplitBytes, files.Sum(file => file.Length), silos * options.Value.Workers),
            Partitions = spec.Partitions ?? Math.Clamp(silos * JobPlan.PartitionsPerSilo, 1, MaxPartitions),
            Shuffles = code.Shuffles,
        };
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
