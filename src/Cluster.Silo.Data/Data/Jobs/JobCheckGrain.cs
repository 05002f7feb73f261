using Cluster.Data;
using Cluster.Silo.Compute;
using Orleans.Concurrency;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Checks a job before it starts. Slow checks, such as a glob over many folders, are left to the job itself.</summary>
/// <remarks>A client repeats a slow call. The repetitions must not wait for each other, or delay later checks.</remarks>
[StatelessWorker(1), Reentrant]
[GrainType("jobcheck")]
internal sealed class JobCheckGrain(CodeWorkers workers, TimeProvider time) : Grain, IJobCheckGrain
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Includes the start of a code worker.</summary>
    private static readonly TimeSpan IsolatedTimeout = TimeSpan.FromSeconds(7);

    public async Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken)
    {
        JobOptionsValidation.ThrowIfInvalid(options);
        var spec = JobSpecs.Of(options);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var token = stop.Token;
        try
        {
            var timeout = await workers.IsolatesAsync(spec.Assembly) ? IsolatedTimeout : CheckTimeout;
            var work = CodeWork.Job($"being checked ({Guid.NewGuid():N})", spec.Assembly);
            return await workers.RunAsync(work, (JobPlanner planner) => planner.CheckAsync(spec, token), token)
                .WaitAsync(timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return null;
        }
        catch (WorkerLostException e)
        {
            return new JobProblem(nameof(spec.Assembly), e.Message);
        }
        finally
        {
            await stop.CancelAsync();
        }
    }
}
