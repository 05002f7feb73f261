using Cluster.Graphs;
using Cluster.Learning.Protocol;
using Cluster.Silo;
using Cluster.Silo.Graphs;

namespace Cluster.Learning.Running;

/// <summary>Runs one task on this silo for as long as a caller polls for its result.</summary>
[GrainType("learning")]
internal sealed class LearningGrain(LearningServices services, IsolatedGraphs graphs) : Grain, ILearningGrain, IDisposable
{
    /// <summary>Callers poll twice a second. A task that is not polled for this long is canceled.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromSeconds(30);

    /// <summary>How long the result is kept, so that a retry in flight finds it instead of restarting the task.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new();
    private ITimer? _abandonment;
    private IGrainTimer? _leaving;
    private Journal? _journal;
    private LearningAnswer? _answer;
    private byte[]? _upload;
    private int _uploaded;
    private byte[]? _download;
    private readonly ChangeSignal _changed = new();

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
            // If the caller has already seen a response, a previous driver ran this task and is gone.
            _ = DriveAsync(task, isRepeated: seen >= 0);
        }

        if (_answer.Version == seen)
            await Task.WhenAny(_changed.Next, Task.Delay(wait, services.Time, cancellationToken));
        if (_stop.IsCancellationRequested)
        {
            // This silo is stopping, or the task was abandoned. The next call restarts it in a new activation.
            DeactivateOnIdle();
            return new LearningAnswer(-1, IsUnknown: true);
        }

        if (_answer.Result is not null || _answer.Error is not null)
            LeaveAfter(_download is null ? Remembered : Abandoned);
        return _answer;
    }

    public Task WriteModelAsync(int length, int offset, byte[] piece, CancellationToken cancellationToken)
    {
        // Ignore a duplicate piece, or one that continues an upload to a dead silo. In the second case, the client starts over.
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

    /// <summary>Stops the task. Unless it was canceled or abandoned, its next activation resumes it.</summary>
    public void Dispose()
    {
        _abandonment?.Dispose();
        _leaving?.Dispose();
        if (!_stop.IsCancellationRequested)
            _journal?.HandOver();
        _stop.Cancel();
    }

    // Does not throw: a failure is reported in the response.
    private async Task DriveAsync(LearningTask task, bool isRepeated)
    {
        using var driving = services.Drive();
        var id = this.GetPrimaryKey().ToString("N");
        if (task is FitTask fit)
            services.Trainings.Begin(id, fit);
        try
        {
            await using var journal = _journal = new Journal(services, this.GetPrimaryKey());
            var result = task is RunGraphTask graph
                ? await graphs.TryRunAsync(this.GetPrimaryKey(), graph, ReportProgress, _stop.Token)
                : null;
            if (result is null && isRepeated)
                await journal.RestoreAsync();
            result ??= await services.WatchAsync(
                isGraph: task is ReadGraphTask or RunGraphTask, stop => new Learner(services, journal, ReportProgress, stop).RunAsync(task),
                _stop.Token);
            services.Trainings.End(id, null);
            if (result is FitResult fitted && fitted.Model.Length > services.Messages.WholeBytes)
                (_download, result) = (fitted.Model, new LargeFitResult(fitted.Model.Length, fitted.Report));
            Publish(new LearningAnswer(0, Result: result));
        }
        catch (Exception e) when (!_stop.IsCancellationRequested)
        {
            var error = services.Describe(e);
            services.Trainings.End(id, error);
            Publish(new LearningAnswer(0, Error: error));
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // No caller is waiting for this activation's result.
            services.Trainings.End(id, "Canceled.");
        }
        finally
        {
            _journal = null;
        }

        void ReportProgress(TrainingProgress progress)
        {
            services.Trainings.Add(id, progress);
            Publish(new LearningAnswer(0, progress));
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

    private void Publish(LearningAnswer answer)
    {
        _answer = answer with { Version = _answer!.Version + 1 };
        _changed.Raise();
    }
}
