using Cluster.Data;
using Orleans.Concurrency;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Checks a job before it starts. Slow checks, such as a glob over many folders, are left to the job itself.</summary>
[StatelessWorker]
[GrainType("jobcheck")]
internal sealed class JobCheckGrain(JobPlanner planner, TimeProvider time) : Grain, IJobCheckGrain
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(3);

    public async Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken)
    {
        JobOptionsValidation.ThrowIfInvalid(options);
        var spec = JobSpecs.Of(options);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var token = stop.Token;
        try
        {
            // File access and user constructors may be slow, so they must run off the grain scheduler.
            return await Task.Run(() => planner.CheckAsync(spec, token), token).WaitAsync(CheckTimeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            await stop.CancelAsync();
        }
    }
}
