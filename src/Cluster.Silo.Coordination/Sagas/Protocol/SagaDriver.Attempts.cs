using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Handles the outcomes of attempts and deliveries.</summary>
internal sealed partial class SagaDriver
{
    /// <summary>Records that a step or compensation succeeded, with its state change and its messages.</summary>
    /// <param name="step">The step.</param>
    /// <param name="change">Computes the new state from the current one.</param>
    /// <param name="messages">The messages to add to the outbox.</param>
    /// <param name="now">The time.</param>
    /// <param name="delta">The state change, for the history.</param>
    /// <param name="hasLostChange">Whether the state changed, but no delta could be computed.</param>
    public void Succeeded(
        int step, Func<byte[], byte[]> change, IReadOnlyList<OutboxMessage> messages, DateTimeOffset now, StateDelta? delta = null,
        bool hasLostChange = false)
    {
        if (!_inFlight.Remove(step) && !_desired.Steps[step].AwaitsChild)
            return;
        var next = _desired.Steps[step].State switch
        {
            SagaStepState.Running => SagaStepState.Done,
            SagaStepState.Compensating => SagaStepState.Compensated,
            _ => (SagaStepState?)null,
        };
        if (next is null)
            return; // an operator skipped it meanwhile

        _desired = _desired.End(
            step, old => old with { State = next.Value, Error = next == SagaStepState.Done ? null : old.Error, IsStuck = false }, now,
            TraceOf(step, now), delta, hasLostChange) with
        {
            Data = change(_desired.Data),
            Outbox = messages.Count == 0 ? _desired.Outbox : [.. _desired.Outbox, .. messages],
        };
    }

    /// <summary>
    /// Whether a refusal proves that the step had no effect. A refusal covers only its own attempt, unless the participant has closed the
    /// step. An earlier attempt by this driver (<paramref name="hadUnknown"/>) or a previous one may have arrived, or may still be in
    /// flight.
    /// </summary>
    public bool IsRefusalConclusive(int step, bool hadUnknown, bool isClosed)
    {
        var hadEarlierAttempt = hadUnknown || _inherited.Contains(step);
        return isClosed || !_rules.DoubtsRefusals || !hadEarlierAttempt;
    }

    /// <summary>
    /// Records a refusal, which ends the step. Do not call this for a pivot that may have taken effect, or after the point of no return.
    /// Those steps must be retried.
    /// </summary>
    public void Refused(int step, string error, bool hadUnknown, bool isClosed, DateTimeOffset now) =>
        Fail(step, IsRefusalConclusive(step, hadUnknown, isClosed) ? SagaStepState.Refused : SagaStepState.Failed, error, now);

    /// <summary>Records that the step ran out of attempts or was withdrawn. Its outcome is unknown.</summary>
    public void GaveUp(int step, string error, DateTimeOffset now) => Fail(step, SagaStepState.Failed, error, now);

    /// <summary>The step was withdrawn before its first attempt.</summary>
    public void NotBegun(int step, DateTimeOffset now) =>
        Fail(
            step,
            _inherited.Contains(step) ? SagaStepState.Failed : SagaStepState.Refused,
            "It was withdrawn before its first attempt.",
            now);

    /// <summary>Flags an operation that keeps failing, so that operators see it. Retries continue.</summary>
    public void Stuck(int step, string error)
    {
        if (_desired.Steps[step].State is SagaStepState.Running or SagaStepState.Compensating
            && !(_desired.Steps[step] is { IsStuck: true } noted && noted.Error == error))
        {
            _desired = _desired.With(step, old => old with { IsStuck = true, Error = error });
        }
    }

    /// <summary>
    /// The child saga of a step was compensated or terminated. The step is refused only if the child left nothing in effect and the saga
    /// can still roll back. Otherwise an operator has to decide.
    /// </summary>
    public void ChildFailed(int step, SagaState outcome, string error, DateTimeOffset now) =>
        _desired = outcome == SagaState.Compensated && !_plan.MustSucceed(step)
            ? _desired.EndWait(step, SagaStepState.Refused, error, now)
            : _desired.With(step, old => old with
            {
                Child = ChildPhase.Failed,
                IsStuck = true,
                Error = $"{error} Finish or undo its work yourself, then skip this step.",
            });

    /// <summary>Removes a delivered message from the outbox.</summary>
    public void Delivered(string key)
    {
        _delivering.Remove(key);
        _desired = _desired with { Outbox = [.. _desired.Outbox.Where(message => message.Key != key)] };
    }

    private void Fail(int step, SagaStepState state, string error, DateTimeOffset now)
    {
        if (_inFlight.Remove(step) && _desired.Steps[step].State == SagaStepState.Running)
            _desired = _desired.End(step, old => old with { State = state, Error = error, IsStuck = false }, now, TraceOf(step, now));
    }

    /// <summary>Returns the trace of a step whose last attempt has just ended.</summary>
    private StepTrace? TraceOf(int step, DateTimeOffset now) =>
        _traceOf?.Invoke(step) is { } trace
            ? trace with { Last = [.. trace.Last.Select(attempt => attempt with { EndedAt = attempt.EndedAt ?? now })] }
            : null;
}
