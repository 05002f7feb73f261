using Cluster.Learning.Protocol;
using Cluster.Learning.Training;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Graphs;

namespace Cluster.Learning.Running;

/// <summary>The trainings that run in this process, for <see cref="ILearningHost"/>. Its calls interleave on one scheduler.</summary>
internal sealed class HostedTrainings(LearningServices services) : IHostedWork
{
    private readonly Dictionary<Guid, HostedTraining> _trainings = [];

    public async Task<WorkAnswer> RunAsync(WorkOrder order, TimeSpan wait)
    {
        if (!_trainings.TryGetValue(order.Training, out var training))
            _trainings.Add(order.Training, training = new HostedTraining(order.Training, services));
        training.LastCall = services.Time.GetTimestamp();

        // A late order from an abandoned relay must not cancel the driver's next order.
        if (order.Number < training.Order)
            return new WorkAnswer(WorkState.Failed, Error: "A later order has replaced this one.");
        if (training.Order != order.Number)
        {
            if (order.Work is null)
                return new WorkAnswer(WorkState.Unknown);
            training.Begin(order);
        }

        var answer = training.Answer;
        await ((Task)answer).WaitAsync(wait, services.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!answer.IsCompleted)
            return new WorkAnswer(WorkState.Running);
        var done = await answer;
        return done.Result?.Length > services.Messages.WholeBytes ? done with { Result = null, Length = done.Result.Length } : done;
    }

    public async Task<byte[]?> ReadResultAsync(Guid training, int order, int offset)
    {
        if (!_trainings.TryGetValue(training, out var hosted) || hosted.Order != order)
            return null;
        hosted.LastCall = services.Time.GetTimestamp();
        return (await hosted.Answer).Result is { } result ? Pieces.At(result, offset, services.Messages.PieceBytes) : null;
    }

    public Task DropAsync(string name)
    {
        _trainings.Remove(Guid.Parse(name), out var hosted);
        hosted?.Dispose();
        return hosted?.Answer ?? Task.CompletedTask;
    }

    public void DropIdle(TimeSpan timeout)
    {
        foreach (var (training, _) in _trainings.Where(hosted => services.Time.GetElapsedTime(hosted.Value.LastCall) > timeout).ToList())
            _ = DropAsync($"{training}");
    }

    /// <summary>One training on this silo.</summary>
    private sealed class HostedTraining(Guid id, LearningServices services) : IDisposable
    {
        /// <summary>The driver holds the result in one array.</summary>
        private const int MaxBytes = 1 << 30;

        /// <summary>A relay gives up early, because the driver then calls the silo itself.</summary>
        private static readonly CallRetries Retries = new() { MaxAttempts = 1 };

        private readonly TrainingMemory _memory = new(id, services);
        private CancellationTokenSource _stop = new();

        public long LastCall { get; set; }

        public int? Order { get; private set; }

        public Task<WorkAnswer> Answer { get; private set; } = Task.FromResult(new WorkAnswer(WorkState.Unknown));

        /// <summary>Starts an order and cancels the previous one, whose result the driver no longer needs.</summary>
        public void Begin(WorkOrder order)
        {
            _stop.Cancel();
            _stop = new CancellationTokenSource();
            Order = order.Number;
            var stop = _stop.Token;

            // The canceled order may still load a block. This one would wait for the same block, and fail with the cancellation.
            Answer = Answer.ContinueWith(_ => AnswerAsync(order, stop), TaskScheduler.Default).Unwrap();
        }

        public void Dispose()
        {
            _stop.Cancel();
            _memory.Dispose();
        }

        private async Task<WorkAnswer> AnswerAsync(WorkOrder order, CancellationToken stop)
        {
            try
            {
                var work = LearningServices.Packer.FromBytes<Work>(order.Work!, _memory.Local, _memory.Kept);
                var (result, undone, _) = await services.WatchAsync(
                    isGraph: work.GetType().Namespace == typeof(GraphRun).Namespace,
                    ending => new WorkTree(services.Hosts, Retries, ending)
                        .GatherAsync(order, services.ComputeAsync(work, order.Units, _memory, ending)),
                    stop);
                var packed = result is null ? null : LearningServices.Packer.ToBytes(result);
                return packed?.Length > MaxBytes
                    ? new WorkAnswer(
                        WorkState.Failed,
                        Error: $"The table is too large for this estimator: the share of one silo takes {packed.Length >> 20} MB, and "
                            + $"{MaxBytes >> 20} MB can be sent. Use fewer rows or more silos.")
                    : new WorkAnswer(WorkState.Done, packed) { Undone = [.. undone] };
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return new WorkAnswer(WorkState.Unknown);
            }
            catch (NotKeptException)
            {
                return new WorkAnswer(WorkState.Incomplete);
            }
            catch (OtherVersionException)
            {
                return new WorkAnswer(WorkState.OtherVersion);
            }
            catch (Exception e)
            {
                // The driver fails the training with this error.
                return new WorkAnswer(WorkState.Failed, Error: services.Describe(e));
            }
        }
    }
}
