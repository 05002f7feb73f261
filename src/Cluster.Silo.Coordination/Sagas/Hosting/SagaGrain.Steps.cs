using System.Diagnostics;
using Cluster.Registers.Typing;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Polly;
using Polly.Retry;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Runs steps and compensations, and delivers messages.</summary>
internal sealed partial class SagaGrain
{
    /// <summary>After this many failures, an operation that is retried is flagged for an operator.</summary>
    private const int FailuresUntilStuck = 3;

    /// <summary>The room in a saga's record for the type descriptions of its undelivered messages.</summary>
    private const int MaxDescriptionBytes = 4 << 10;

    private const int MaxErrorLength = 500;

    private readonly Dictionary<int, StepRun> _runs = [];
    private readonly Dictionary<string, string> _messageErrors = new(StringComparer.Ordinal);

    /// <summary>Why a message that is still in the outbox could not be delivered, or null.</summary>
    private string? MessageProblem =>
        Known?.Outbox.Select(message => _messageErrors.GetValueOrDefault(message.Key)).FirstOrDefault(error => error is not null);

    private async Task RunAsync(SagaDriver driver, int step, bool isCompensation)
    {
        var defined = _definition!.Steps[step];
        if (driver.Desired.Steps[step].Signal is { } signal)
            defined = defined.Receiving(signal);
        var mustSucceed = isCompensation || defined.IsPivot || defined.Stage >= _definition.PointOfNoReturn;
        var operation = isCompensation ? SagaOperation.Compensate : defined.Operation;
        var record = driver.Desired;
        var identity = new SagaStepIdentity(Id, defined.Branch, new StepKey(Id, record.Incarnation, defined.Branch).ToString(), operation);
        using var run = new StepRun(
            StepRun.RetriesOf(defined.Options, mustSucceed),
            (run, cancellationToken) => AttemptAsync(driver, step, defined, identity, run, mustSucceed, cancellationToken),
            () => Post(Changed),
            services.Time,
            _stopping.Token);
        _runs[step] = run;

        // Run off the grain's scheduler, so that a step that blocks its thread does not delay the saga's responses or timers.
        var result = await Task.Run(run.RunAsync);
        if (driver == _driver)
            Ended(driver, step, run, result);

        // Remove the run only now, because the driver reads its trace when the step ends.
        if (_runs.GetValueOrDefault(step) == run)
            _runs.Remove(step);
        if (driver == _driver)
            Pump();
    }

    private void Ended(SagaDriver driver, int step, StepRun run, AttemptResult result)
    {
        var error = run.LastError ?? "It was withdrawn.";
        switch (result)
        {
            case AttemptResult.Refused:
                driver.Refused(step, error, run.HadUnknown, run.IsClosed, Now);
                break;
            case AttemptResult.Withdrawn when run.Attempts == 0:
                driver.NotBegun(step, Now);
                break;
            case AttemptResult.Unknown or AttemptResult.Withdrawn:
                driver.GaveUp(step, error, Now);
                break;
        }
    }

    private async Task<AttemptResult> AttemptAsync(
        SagaDriver driver, int step, DefinedStep defined, SagaStepIdentity identity, StepRun run, bool mustSucceed,
        CancellationToken cancellationToken)
    {
        var began = services.Time.GetTimestamp();
        using var activity = services.Telemetry.StartAttempt(driver.Desired, Id, defined, identity.Operation, run.Attempts);
        var (end, failure) = await CallAsync(driver, defined, identity, run, cancellationToken);
        var error = end is null ? null : await PostAsync(() => TryFinish(driver, step, end));
        var result = await ClassifyAttemptAsync(driver, step, run, mustSucceed, failure, error);
        activity?.SetStatus(result == AttemptResult.Done ? ActivityStatusCode.Ok : ActivityStatusCode.Error, run.LastError);
        services.Telemetry.Attempted(
            driver.Desired.Kind, defined, identity.Operation, result.ToString(), services.Time.GetElapsedTime(began));
        if (result != AttemptResult.Done)
            logger.AttemptFailed(failure, Id, run.Attempts, identity.Operation.ToString(), defined.Name, run.LastError!);
        return result;
    }

    /// <summary>Runs the user's code with a timeout. Code that ignores the cancellation keeps running, and its result is lost.</summary>
    private async Task<(StepEnd? End, Exception? Failure)> CallAsync(
        SagaDriver driver, DefinedStep defined, SagaStepIdentity identity, StepRun run, CancellationToken cancellationToken)
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var body = identity.Operation == SagaOperation.Compensate ? defined.CompensateAsync! : defined.RunAsync;
        try
        {
            var given = driver.Desired;
            run.RecordInput(given.LastRun());
            var (number, token) = (run.Attempts, attempt.Token);

            // The code may block before its first await.
            var running = Task.Run(
                () => body(identity, number, services.Provider, services.Serializer, given.Data, token), CancellationToken.None);
            using var noLonger = new CancellationTokenSource();
            var timeUp = Task.Delay(defined.Options.Timeout, services.Time, noLonger.Token);
            if (await Task.WhenAny(running, timeUp) == running)
            {
                await noLonger.CancelAsync();
                return (await running, null);
            }

            await attempt.CancelAsync();
            _ = running.ContinueWith(
                static late => _ = late.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            return (null, new TimeoutException($"No answer within {defined.Options.Timeout.TotalSeconds:0.###} s: it may have happened."));
        }
        catch (Exception e)
        {
            // Any exception is the attempt's result. The caller logs it and shows it in the status.
            return (null, e);
        }
    }

    /// <summary>Reports a success to the driver, with the step's state change and messages. Returns an error, or null.</summary>
    private string? TryFinish(SagaDriver driver, int step, StepEnd end)
    {
        if (driver != _driver)
            return "Another activation drives the saga.";
        byte[] data;
        try
        {
            data = end.Change(driver.Desired.Data);
        }
        catch (Exception e)
        {
            // The user's update function may throw anything, which fails the attempt.
            return $"The update of the state failed: {e.GetType().Name}: {e.Message}";
        }

        const int MaxBytes = SagaDefinition.MaxStateBytes;
        List<OutboxMessage> messages = [.. end.Messages.Select(message => new OutboxMessage(message.Key, message.Content))];
        List<byte[]> pending = [.. driver.Desired.Outbox.Concat(messages).Select(message => message.Content)];
        var bytes = TypedValue.LengthOf(data) + pending.Sum(content => TypedValue.LengthOf(content));
        if (bytes > MaxBytes)
            return $"The saga's state and messages may have at most {MaxBytes:N0} bytes when they are serialized; these have {bytes:N0}.";
        if (pending.Sum(content => content.Length - TypedValue.LengthOf(content)) > MaxDescriptionBytes)
        {
            // Hundreds of small messages are within the limit, but would not fit into the register with their descriptions.
            messages = messages.ConvertAll(message => message with { Content = message.Content[..TypedValue.LengthOf(message.Content)] });
        }

        var (delta, hasLostChange) = Difference(driver.Desired, data);
        driver.Succeeded(step, _ => data, messages, Now, delta, hasLostChange);
        return null;
    }

    /// <summary>Computes a step's state change for the history. The change is lost if a state cannot be written as JSON.</summary>
    private (StateDelta? Delta, bool IsLost) Difference(SagaRecord record, byte[] data) =>
        ReferenceEquals(record.Data, data) ? (null, false)
        : Json(record) is { } before && Json(record with { Data = data }) is { } after ? (StateDelta.Between(before, after), false)
        : (null, true);

    private Task<AttemptResult> ClassifyAttemptAsync(
        SagaDriver driver, int step, StepRun run, bool mustSucceed, Exception? failure, string? error)
    {
        if (failure is null && error is null)
            return Task.FromResult(AttemptResult.Done);
        var text = Short(error ?? Text(failure!));
        if (failure is SagaStepRefusedException refusal)
        {
            // A refusal after a partial effect still needs compensation, for example when the second of two registers refuses.
            run.Failed(text, isUnknown: refusal.HasTakenEffect);
            run.IsClosed = refusal.IsClosed && !refusal.HasTakenEffect;
            var isCompensationOrBeyond = mustSucceed && !_definition!.Steps[step].IsPivot;
            return PostAsync(() =>
            {
                // An operation that must succeed is retried. A refusal ends a pivot only if none of its attempts can have taken effect.
                if (!isCompensationOrBeyond
                    && (!mustSucceed
                        || (driver.Desired.State == SagaState.Running && driver.IsRefusalConclusive(step, run.HadUnknown, run.IsClosed))))
                {
                    return AttemptResult.Refused;
                }
                NoteFailure(driver, step, run, text);
                return AttemptResult.Unknown;
            });
        }

        run.Failed(text, isUnknown: true);
        return PostAsync(() =>
        {
            if (mustSucceed || run.Attempts != _definition!.Steps[step].Options.Attempts)
                NoteFailure(driver, step, run, text);
            return AttemptResult.Unknown;
        });
    }

    private void NoteFailure(SagaDriver driver, int step, StepRun run, string error)
    {
        if (driver != _driver || run.Attempts < FailuresUntilStuck)
            return;
        driver.Stuck(step, error);
        Pump();
    }

    private async Task DeliverAsync(SagaDriver driver, OutboxMessage message)
    {
        using var delivery = new MessageDelivery(message.Content, message.Key, services);
        using var run = new StepRun(
            new RetryStrategyOptions<AttemptResult>
            {
                MaxRetryAttempts = int.MaxValue,
                BackoffType = DelayBackoffType.Exponential,
                UseJitter = true,
                Delay = TimeSpan.FromMilliseconds(100),
                MaxDelay = TimeSpan.FromSeconds(30),
            },
            (run, cancellationToken) => driver == _driver && driver.Desired.Outbox.Contains(message) // it may have been dropped
                ? AttemptDeliveryAsync(driver.Desired, message, delivery, cancellationToken)
                : Task.FromResult(AttemptResult.Withdrawn),
            static () => { },
            services.Time,
            _stopping.Token);
        if (await Task.Run(run.RunAsync) == AttemptResult.Done && driver == _driver)
        {
            driver.Delivered(message.Key);
            Pump();
        }
    }

    private async Task<AttemptResult> AttemptDeliveryAsync(
        SagaRecord record, OutboxMessage message, MessageDelivery delivery, CancellationToken cancellationToken)
    {
        try
        {
            await (message.Purpose == MessagePurpose.User
                ? delivery.AttemptAsync(cancellationToken)
                : SendAsync(record, message, cancellationToken));
            services.Telemetry.Delivered(taken: true);
            return AttemptResult.Done;
        }
        catch (Exception e)
        {
            // The error appears in the saga's status, and the delivery is retried.
            logger.MessageFailed(e, Id, message.Key, e.Message);
            services.Telemetry.Delivered(taken: false);
            Post(() =>
            {
                _messageErrors[message.Key] = Short($"A message is awaiting delivery: {e.Message}");
                Changed();
            });
            return AttemptResult.Unknown;
        }
    }

    private void Post(Action action) => _ = PostAsync(() =>
    {
        action();
        return true;
    });

    /// <summary>Runs a function on the grain's scheduler.</summary>
    private Task<T> PostAsync<T>(Func<T> action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.None, _scheduler);

    private static string Text(Exception failure) => failure switch
    {
        SagaStepRefusedException or TimeoutException or ClusterException => failure.Message,
        _ => $"{failure.GetType().Name}: {failure.Message}",
    };

    private static string Short(string error) => error.Length <= MaxErrorLength ? error : error[..MaxErrorLength];
}
