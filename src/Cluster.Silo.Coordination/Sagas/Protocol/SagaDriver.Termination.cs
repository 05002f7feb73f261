using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Ending a saga without compensation.</summary>
internal sealed partial class SagaDriver
{
    /// <summary>
    /// Ends the saga without compensation and drops its messages. This does not use the plan, so it works for a saga whose code is gone. A
    /// finished saga with undelivered messages keeps its outcome and loses only those messages.
    /// </summary>
    /// <returns>The reason for a refusal, or null.</returns>
    public string? Terminate(string by, string reason, DateTimeOffset now)
    {
        var messages = _desired.Outbox.Count(message => message.Purpose == MessagePurpose.User);
        if (_desired.IsFinal && messages == 0)
            return _desired.EndedText;
        var dropped = messages == 0 ? "" : $" Messages dropped before a handler confirmed them: {messages}.";
        Note("terminate", null, by, _desired.IsFinal ? Sentence(reason) + dropped : reason, now);
        _desired = _desired with { Outbox = [.. _desired.Outbox.Where(message => message.Purpose == MessagePurpose.ReportToParent)] };
        if (!_desired.IsFinal)
        {
            var order = $"Terminated by {by}: {Sentence(reason)}";
            Interrupt(order, now);
            var cause = _desired.Failure is { } failure ? $" It was compensating: {failure}" : "";
            _desired = _desired with { State = SagaState.Terminated, EndedAt = now, Failure = $"{order} {Remains()}{dropped}{cause}" };
        }

        // Do not wait for these attempts, because a hung step may be the reason for the termination.
        _effects.AddRange(_inFlight.Keys.Select(step => new SagaEffect.Withdraw(step)));
        _inFlight.Clear();
        return null;
    }

    private static string Sentence(string text) => text is [.., '.' or '!' or '?'] ? text : $"{text}.";

    private void Interrupt(string error, DateTimeOffset now)
    {
        for (var step = 0; step < _desired.Steps.Count; step++)
        {
            var state = _desired.Steps[step].State;
            if (state is not (SagaStepState.Running or SagaStepState.Compensating))
                continue;
            var mayBeInEffect = state == SagaStepState.Compensating || _desired.Steps[step].AwaitsChild
                || ((IAttempts)this).MayHaveBegun(step);
            var end = mayBeInEffect && _rules.DoubtsInterruptedSteps ? SagaStepState.Failed : SagaStepState.Refused;
            _desired = _desired.End(step, old => old with { State = end, Error = error, IsStuck = false }, now, TraceOf(step, now));
        }
    }

    private string Remains()
    {
        // A skip proves nothing: a skipped step may have taken effect, and a skipped compensation may not have.
        var done = Names(SagaStepState.Done);
        var unknown = Names(SagaStepState.Failed, SagaStepState.Skipped, SagaStepState.CompensationSkipped);
        return $"Steps that stay done: {(done.Length == 0 ? "none" : done)}."
            + (unknown.Length == 0 ? "" : $" Steps that may be in effect: {unknown}.");

        string Names(params SagaStepState[] states) => string.Join(", ", _desired.Steps
            .Where(step => states.Contains(step.State) && step.Kind is SagaStepKind.Action or SagaStepKind.Child)
            .Select(step => step.Name));
    }
}
