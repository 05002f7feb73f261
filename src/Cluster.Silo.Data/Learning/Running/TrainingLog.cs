using Cluster.Learning.Protocol;

namespace Cluster.Learning.Running;

/// <summary>The status of the current and recent trainings that this silo has driven.</summary>
internal sealed class TrainingLog(TimeProvider time)
{
    private const int MaxTrainings = 50;
    private const int MaxRounds = 500;

    private readonly Lock _gate = new();
    private readonly List<TrainingStatus> _trainings = [];

    /// <summary>The trainings, the newest first.</summary>
    public IReadOnlyList<TrainingStatus> List()
    {
        lock (_gate)
            return [.. _trainings.AsEnumerable().Reverse()];
    }

    public void Begin(string id, FitTask task)
    {
        var estimator = task.Estimator is Pipeline pipeline ? pipeline.Steps[^1] : task.Estimator;
        lock (_gate)
        {
            if (_trainings.Count == MaxTrainings)
                _trainings.RemoveAt(0);
            _trainings.Add(new TrainingStatus
            {
                Id = id,
                Estimator = estimator.GetType().Name,
                Table = task.Train.Name,
                Target = task.Target,
                Started = time.GetUtcNow(),
            });
        }
    }

    public void Add(string id, TrainingProgress progress) =>
        Change(id, training => training with { Rounds = [.. training.Rounds.TakeLast(MaxRounds - 1), progress] });

    public void End(string id, string? error) => Change(id, training => training with { Ended = time.GetUtcNow(), Error = error });

    private void Change(string id, Func<TrainingStatus, TrainingStatus> change)
    {
        lock (_gate)
        {
            var place = _trainings.FindLastIndex(training => training.Id == id);
            if (place >= 0)
                _trainings[place] = change(_trainings[place]);
        }
    }
}
