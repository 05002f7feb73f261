using Cluster.Graphs;
using Cluster.Learning;
using Cluster.Learning.Protocol;
using Cluster.Learning.Running;
using Cluster.Silo.Compute;

namespace Cluster.Silo.Graphs;

/// <summary>Drives Pregel in a code worker, because the driver calls the user's functions too.</summary>
internal sealed class IsolatedGraphs(LearningServices services, CodeWorkers workers)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);
    private readonly Dictionary<Guid, TrainingProgress> _progress = [];

    /// <summary>The user's code in a task, or null.</summary>
    public static CodeWork? CodeOf(RunGraphTask task) =>
        GraphRun.Parse(task.Algorithm) is { Functions: not null, Assembly: { } assembly } ? CodeWork.Job($"{task.Id:N}", assembly) : null;

    /// <summary>Runs a task in a code worker. Returns null if it has no code that needs one.</summary>
    /// <exception cref="LearningFailedException">The task has failed.</exception>
    public async Task<LearningResult?> TryRunAsync(Guid id, RunGraphTask task, Action<TrainingProgress> report, CancellationToken stop)
    {
        if (CodeOf(task) is not { } work || !await workers.IsolatesAsync(work.Assembly))
            return null;

        try
        {
            var running = workers.RunAsync(work, (IsolatedGraphs graphs) => graphs.DriveAsync(id, task, stop), stop);
            while (await Task.WhenAny(running, Task.Delay(ProgressInterval, services.Time, CancellationToken.None)) != running)
            {
                if (await workers.RunAsync(work, (IsolatedGraphs graphs) => graphs.TakeProgressAsync(id), stop) is { } progress)
                    report(progress);
            }

            return await running;
        }
        catch (Exception e) when (e is WorkerLostException or ClusterException)
        {
            throw new LearningFailedException(e.Message);
        }
    }

    /// <summary>Runs in the worker. A worker that is ended leaves its journal for the next one.</summary>
    public async Task<LearningResult> DriveAsync(Guid id, RunGraphTask task, CancellationToken stop)
    {
        try
        {
            await using var journal = new Journal(services, id);
            await journal.RestoreAsync();
            return await new Learner(services, journal, progress => _progress[id] = progress, stop).RunAsync(task);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            throw new ClusterException(services.Describe(e));
        }
        finally
        {
            _progress.Remove(id);
        }
    }

    public Task<TrainingProgress?> TakeProgressAsync(Guid id) => Task.FromResult(_progress.Remove(id, out var last) ? last : null);
}
