using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Operator interventions. Each method returns the reason for a refusal, or null.</summary>
internal sealed partial class SagaDriver
{
    /// <summary>The number of recent interventions that the record keeps.</summary>
    private const int KeptInterventions = 20;

    /// <summary>Immediately retries the steps that are waiting for their next attempt.</summary>
    public string? Retry(string? name, string by, string reason, DateTimeOffset now)
    {
        var steps = _inFlight.Keys.Where(step => name is null || _plan.Steps[step].Name == name).ToList();
        if (name is not null && Find(name, out var missing) is null)
            return missing;
        if (steps.Count == 0)
        {
            if (_desired.Steps.FirstOrDefault(step => step.IsAsleep && (name is null || step.Name == name)) is { } asleep)
                return $"The step '{asleep.Name}' waits, so there is nothing to retry. Skip it to end the wait.";
            return name is null
                ? "No step is in progress: there is nothing to retry."
                : $"The step '{name}' is {DescribeStepState(name)}: only one that is running or being compensated can be retried.";
        }
        Note("retry", name, by, reason, now);
        foreach (var step in steps)
            _effects.Add(new SagaEffect.RetryNow(step));
        return null;
    }

    /// <summary>Treats a step or its compensation as done. A running attempt is withdrawn, but may still take effect.</summary>
    public string? Skip(string name, string by, string reason, DateTimeOffset now)
    {
        if (Find(name, out var missing) is not { } step)
            return missing;
        SagaStepState? next = _desired.Steps[step].State switch
        {
            SagaStepState.Running when _desired.State == SagaState.Running || _desired.Steps[step].AwaitsChild => SagaStepState.Skipped,
            SagaStepState.Compensating => SagaStepState.CompensationSkipped,
            _ => null,
        };
        if (next is null)
            return $"The step '{name}' is {DescribeStepState(name)}: only one that is running or being compensated can be skipped.";
        _desired = _desired.End(step, old => old with { State = next.Value, IsStuck = false }, now, TraceOf(step, now));
        Note("skip", name, by, reason, now);
        if (_inFlight.TryGetValue(step, out var isWithdrawn) && !isWithdrawn)
            Withdraw(step);
        return null;
    }

    /// <summary>Starts a rollback, if that is still possible.</summary>
    public string? Cancel(string by, string reason, DateTimeOffset now)
    {
        if (_desired.State != SagaState.Running)
            return $"The saga is {_desired.State.ToString().ToLowerInvariant()}: only one that is running can be canceled.";
        for (var step = 0; step < _desired.Steps.Count; step++)
        {
            if (_plan.MustSucceed(step) && _desired.Steps[step].State != SagaStepState.Waiting)
            {
                return $"The saga has passed its point of no return ('{_plan.Steps[step].Name}' may have happened and cannot be undone): "
                    + $"it can only continue. Skip the steps that cannot succeed.";
            }
        }

        _desired = _desired with { State = SagaState.Compensating, Failure = $"Canceled by {by}: {reason}" };
        Note("cancel", null, by, reason, now);
        return null;
    }

    /// <summary>Accepts or refuses a signal. The caller must not respond before <see cref="NextWrite"/> is durable.</summary>
    public string? Signal(int step, SagaSignal signal)
    {
        (_desired, var refusal) = SagaWaits.Accept(_desired, step, signal, IsPaused, _rules);
        return refusal;
    }

    private void Note(string action, string? step, string by, string reason, DateTimeOffset now) =>
        _desired = _desired with
        {
            Interventions =
                [.. _desired.Interventions.TakeLast(KeptInterventions - 1), new SagaIntervention(now, action, step, by, reason)],
        };

    private int? Find(string name, out string? missing)
    {
        for (var step = 0; step < _plan.Steps.Count; step++)
        {
            if (_plan.Steps[step].Name == name)
            {
                missing = null;
                return step;
            }
        }

        missing = $"The saga has no step '{name}'. It has {string.Join(", ", _plan.Steps.Select(step => $"'{step.Name}'"))}.";
        return null;
    }

    private string DescribeStepState(string name) => _desired.Steps[Find(name, out _)!.Value].State.ToString().ToLowerInvariant();
}
