using Cluster.Graphs;
using Cluster.Learning.Protocol;

namespace Cluster.Learning.Running;

/// <summary>One task on this silo, for as long as somebody asks for its answer.</summary>
[GrainType("learning")]
internal sealed class LearningGrain(LearningServices services) : Grain, ILearningGrain, IDisposable
{
    /// <summary>Callers ask twice a second; one that is silent for this long has ended or lost interest.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromSeconds(30);

    /// <summary>For how long a repeated call, which may be on its way, still finds the answer instead of starting the task again.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new();
    private ITimer? _abandonment;
    private IGrainTimer? _leaving;
    private Journal? _journal;
    private LearningAnswer? _answer;
    private byte[]? _upload;
    private int _uploaded;
    private byte[]? _download;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<LearningAnswer> RunAsync(LearningTask? task, long seen, TimeSpan wait, CancellationToken cancellationToken)
    {
        _abandonment ??= services.Time.CreateTimer(_ => _ = _stop.CancelAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _abandonment.Change(Abandoned, Timeout.InfiniteTimeSpan);
        if (_answer is null)
        {
            if (task is LargeModelTask large)
                task = _upload?.Length == _uploaded ? ((IModelTask)large.Task).With(_upload!) : null;
            if (task is null)
                return new LearningAnswer(-1, IsUnknown: true);
            if (task is IOutputTask { Output: { } output })
                services.Outputs.CheckCaller(output);
            if (task is RunGraphTask graph)
                services.Pregel.CheckCaller(graph);
            _leaving?.Dispose();
            _answer = new LearningAnswer(0);
            // Who has seen an answer asks again: the driver before this one is gone.
            _ = DriveAsync(task, isRepeated: seen >= 0);
        }

        if (_answer.Version == seen)
            await Task.WhenAny(_changed.Task, Task.Delay(wait, services.Time, cancellationToken));
        if (_stop.IsCancellationRequested)
        {
            // This silo is stopping, or nobody had asked for a while. The next call begins anew, on a silo that stays.
            DeactivateOnIdle();
            return new LearningAnswer(-1, IsUnknown: true);
        }

        if (_answer.Result is not null || _answer.Error is not null)
            LeaveAfter(_download is null ? Remembered : Abandoned);
        return _answer;
    }

    public Task WriteModelAsync(int length, int offset, byte[] piece, CancellationToken cancellationToken)
    {
        // Any other piece is a repeated one, or follows pieces that a dead silo received: then the client starts again.
        if (_answer is not null || offset != _uploaded)
            return Task.CompletedTask;
        piece.CopyTo(_upload ??= new byte[length], offset);
        _uploaded += piece.Length;
        LeaveAfter(Abandoned);
        return Task.CompletedTask;
    }

    public Task<byte[]?> ReadModelAsync(int offset, CancellationToken cancellationToken)
    {
        if (_download is null)
            return Task.FromResult<byte[]?>(null);
        var piece = Pieces.At(_download, offset, services.Messages.PieceBytes);
        LeaveAfter(offset + piece.Length < _download.Length ? Abandoned : Remembered);
        return Task.FromResult<byte[]?>(piece);
    }

    public async Task CancelAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync();
        DeactivateOnIdle();
    }

    /// <summary>Stops the task. Unless it was cancelled or abandoned, its next activation resumes it.</summary>
    public void Dispose()
    {
        _abandonment?.Dispose();
        _leaving?.Dispose();
        if (!_stop.IsCancellationRequested)
            _journal?.HandOver();
        _stop.Cancel();
    }

    // Does not throw: a failure is the answer.
    private async Task DriveAsync(LearningTask task, bool isRepeated)
    {
        using var driving = services.Drive();
        var id = this.GetPrimaryKey().ToString("N");
        if (task is FitTask fit)
            services.Trainings.Begin(id, fit);
        try
        {
            await using var journal = _journal = new Journal(services, this.GetPrimaryKey());
            if (isRepeated)
                await journal.RestoreAsync();
            var learner = new Learner(services, journal, TellProgress, _stop.Token);
            var result = await learner.RunAsync(task);
            services.Trainings.End(id, null);
            if (result is FitResult fitted && fitted.Model.Length > services.Messages.WholeBytes)
                (_download, result) = (fitted.Model, new LargeFitResult(fitted.Model.Length, fitted.Report));
            Tell(new LearningAnswer(0, Result: result));
        }
        catch (Exception e) when (!_stop.IsCancellationRequested)
        {
            var error = services.Describe(e);
            services.Trainings.End(id, error);
            Tell(new LearningAnswer(0, Error: error));
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // Nobody waits for the answer of this activation.
            services.Trainings.End(id, "Cancelled.");
        }
        finally
        {
            _journal = null;
        }

        void TellProgress(TrainingProgress progress)
        {
            services.Trainings.Add(id, progress);
            Tell(new LearningAnswer(0, progress));
        }
    }

    private void LeaveAfter(TimeSpan silence)
    {
        _leaving?.Dispose();
        _leaving = this.RegisterGrainTimer(
            _ =>
            {
                DeactivateOnIdle();
                return Task.CompletedTask;
            },
            silence,
            Timeout.InfiniteTimeSpan);
    }

    private void Tell(LearningAnswer answer)
    {
        _answer = answer with { Version = _answer!.Version + 1 };
        _changed.TrySetResult();
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
