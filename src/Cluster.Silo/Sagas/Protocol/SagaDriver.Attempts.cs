using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>What becomes of attempts and messages.</summary>
internal sealed partial class SagaDriver
{
    /// <summary>A step is done, or a compensation; with what it made of the user's state and what it sends.</summary>
    /// <param name="step">The step.</param>
    /// <param name="change">Gives the new state for the one that is there.</param>
    /// <param name="messages">What it sends.</param>
    /// <param name="now">The time.</param>
    /// <param name="delta">How the new state differs from the one before, for people.</param>
    /// <param name="hasLostChange">Whether it differs, and nobody can say how.</param>
    public void Succeeded(
        int step, Func<byte[], byte[]> change, IReadOnlyList<OutboxMessage> messages, DateTimeOffset now, StateDelta? delta = null,
        bool hasLostChange = false)
    {
        if (!_underWay.Remove(step) && !_wanted.Steps[step].AwaitsChild)
            return;
        var next = _wanted.Steps[step].State switch
        {
            SagaStepState.Running => SagaStepState.Done,
            SagaStepState.Compensating => SagaStepState.Compensated,
            _ => (SagaStepState?)null,
        };
        if (next is null)
            return; // an operator skipped it meanwhile

        _wanted = _wanted.End(
            step, old => old with { State = next.Value, Error = next == SagaStepState.Done ? null : old.Error, IsStuck = false }, now,
            TraceOf(step, now), delta, hasLostChange) with
        {
            Data = change(_wanted.Data),
            Outbox = messages.Count == 0 ? _wanted.Outbox : [.. _wanted.Outbox, .. messages],
        };
    }

    /// <summary>
    /// Whether a participant's refusal means that nothing of the step has happened. That this attempt did nothing is not enough: one before
    /// it, by this driver (<paramref name="hadUnknown"/>) or by those that it took over from, may have arrived, or may yet; unless the
    /// participant has closed the step.
    /// </summary>
    public bool IsSure(int step, bool hadUnknown, bool isClosed) =>
        isClosed || !_rules.DoubtsRefusals || !(hadUnknown || _inherited.Contains(step));

    /// <summary>
    /// The participant refused, and the step is not tried again. Not to be said of a pivot when that is not sure, nor beyond the point of
    /// no return: those must go on being tried.
    /// </summary>
    public void Refused(int step, string error, bool hadUnknown, bool isClosed, DateTimeOffset now) =>
        Fail(step, IsSure(step, hadUnknown, isClosed) ? SagaStepState.Refused : SagaStepState.Failed, error, now);

    /// <summary>The step was tried as often as it may be, or was withdrawn; whether anything of it happened is not known.</summary>
    public void GaveUp(int step, string error, DateTimeOffset now) => Fail(step, SagaStepState.Failed, error, now);

    /// <summary>The step was withdrawn before its first attempt.</summary>
    public void NotBegun(int step, DateTimeOffset now) =>
        Fail(
            step,
            _inherited.Contains(step) ? SagaStepState.Failed : SagaStepState.Refused,
            "It was withdrawn before its first attempt.",
            now);

    /// <summary>What must succeed keeps failing: noted for people to see. It goes on being tried.</summary>
    public void Stuck(int step, string error)
    {
        if (_wanted.Steps[step].State is SagaStepState.Running or SagaStepState.Compensating
            && !(_wanted.Steps[step] is { IsStuck: true } noted && noted.Error == error))
            _wanted = _wanted.With(step, old => old with { IsStuck = true, Error = error });
    }

    /// <summary>
    /// The child saga of a step was compensated or terminated. The step is refused only if the child left nothing in effect and the saga
    /// can still roll back. Otherwise an operator has to decide.
    /// </summary>
    public void ChildFailed(int step, SagaState outcome, string error, DateTimeOffset now) =>
        _wanted = outcome == SagaState.Compensated && !_plan.MustSucceed(step)
            ? _wanted.EndWait(step, SagaStepState.Refused, error, now)
            : _wanted.With(step, old => old with
            {
                Child = ChildPhase.Failed,
                IsStuck = true,
                Error = $"{error} Finish or undo its work yourself, then skip this step.",
            });

    /// <summary>A message was taken.</summary>
    public void Delivered(string key)
    {
        _delivering.Remove(key);
        _wanted = _wanted with { Outbox = [.. _wanted.Outbox.Where(message => message.Key != key)] };
    }

    private void Fail(int step, SagaStepState state, string error, DateTimeOffset now)
    {
        if (_underWay.Remove(step) && _wanted.Steps[step].State == SagaStepState.Running)
            _wanted = _wanted.End(step, old => old with { State = state, Error = error }, now, TraceOf(step, now));
    }

    /// <summary>What is known of a step's attempts, the last of which has just ended.</summary>
    private StepTrace? TraceOf(int step, DateTimeOffset now) =>
        _traceOf?.Invoke(step) is { } trace
            ? trace with { Last = [.. trace.Last.Select(attempt => attempt with { EndedAt = attempt.EndedAt ?? now })] }
            : null;
}
