using Cluster.Data;
using Orleans.Concurrency;

namespace Cluster.Silo.Data.Jobs;

/// <summary>
/// Looks at a job before it starts. What takes long to find out, as a glob over very many folders may, is left to the job itself.
/// </summary>
[StatelessWorker]
[GrainType("jobcheck")]
internal sealed class JobCheckGrain(JobPlanner planner, TimeProvider time) : Grain, IJobCheckGrain
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public async Task<JobProblem?> CheckAsync(JobOptions options, CancellationToken cancellationToken)
    {
        JobOptionsValidation.ThrowIfInvalid(options);
        var spec = JobSpecs.Of(options);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var token = stop.Token;
        try
        {
            // Files may answer slowly, and the classes' constructors are the user's: neither may hold a grain's thread.
            return await Task.Run(() => planner.CheckAsync(spec, token), token).WaitAsync(Patience, time, cancellationToken);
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
