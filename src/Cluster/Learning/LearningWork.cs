using System.Runtime.ExceptionServices;
using Cluster.Learning.Onnx;
using Cluster.Learning.Protocol;
using Cluster.Messaging.Hosting;
using Orleans.Runtime;

namespace Cluster.Learning;

/// <summary>Runs tasks on the silos, and resubmits a task if its silo dies.</summary>
internal sealed class LearningWork(IGrainFactory grains)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long to retry without a response. This exceeds the time that the cluster needs to declare a silo dead.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(30);

    public ModelFiles Files => new(grains);

    /// <exception cref="LearningFailedException">The task failed.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<TResult> RunAsync<TResult>(
        LearningTask task, IProgress<TrainingProgress>? progress, CancellationToken cancellationToken)
        where TResult : LearningResult
    {
        var grain = grains.GetGrain<ILearningGrain>(Guid.NewGuid());
        try
        {
            return (TResult)await FollowAsync(grain, task, progress, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException cancelled) when (cancellationToken.IsCancellationRequested)
        {
            // Best effort: if the call fails, the silo cancels the task once polling has stopped.
            await grain.CancelAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ExceptionDispatchInfo.Throw(cancelled);
            throw;
        }
    }

    private async Task<LearningResult> FollowAsync(
        ILearningGrain grain, LearningTask task, IProgress<TrainingProgress>? progress, CancellationToken cancellationToken)
    {
        var (answered, seen, isKnown) = (TimeProvider.System.GetTimestamp(), -1L, false);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                var sent = isKnown ? null : await SendAsync().ConfigureAwait(false);
                var answer = await grain.RunAsync(sent, seen, PollInterval, cancellationToken).ConfigureAwait(false);
                answered = TimeProvider.System.GetTimestamp();
                if (answer.Result is { } found && await ReceiveAsync(found).ConfigureAwait(false) is { } result)
                    return result;

                if (answer.Error is { } error)
                    throw new LearningFailedException(error);

                if (answer.Progress is { } now && answer.Version != seen)
                    progress?.Report(now);

                // Keep the last seen version when the driver does not know the task, so that it resumes from the previous driver.
                (seen, isKnown) = (answer.IsUnknown ? seen : answer.Version, !answer.IsUnknown);
            }
            catch (Exception e) when (e is TimeoutException or OrleansMessageRejectionException or OutcomeUnknownException
                && TimeProvider.System.GetElapsedTime(answered) < RetryTimeout)
            {
                // The silo is dead or unreachable. If a retry reaches a new silo, that silo asks for the task to be resent.
                await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is TimeoutException or OrleansMessageRejectionException or OutcomeUnknownException)
            {
                throw new ClusterUnreachableException(
                    $"No silo has answered for {RetryTimeout.TotalSeconds:0} s. The training can be run again when the cluster is healthy.",
                    e);
            }
        }

        // Sends a large model ahead of its task.
        async Task<LearningTask> SendAsync()
        {
            var limit = MessageLimit.Of(grains);
            if (task is not IModelTask { Model: var model } large || model.Length <= limit.WholeBytes)
                return task;
            for (var offset = 0; offset < model.Length; offset += limit.PieceBytes)
            {
                var piece = Pieces.At(model, offset, limit.PieceBytes);
                await grain.WriteModelAsync(model.Length, offset, piece, cancellationToken).ConfigureAwait(false);
                answered = TimeProvider.System.GetTimestamp();
            }

            return new LargeModelTask(large.With([]));
        }

        // Null if the driver died before the client had the whole model.
        async Task<LearningResult?> ReceiveAsync(LearningResult result)
        {
            if (result is not LargeFitResult large)
                return result;
            var model = await Pieces.ReadAsync(large.Length, offset =>
            {
                answered = TimeProvider.System.GetTimestamp();
                return grain.ReadModelAsync(offset, cancellationToken);
            }).ConfigureAwait(false);
            return model is null ? null : new FitResult(model, large.Report);
        }
    }
}
