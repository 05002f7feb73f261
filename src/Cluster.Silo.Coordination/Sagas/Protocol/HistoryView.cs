using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Builds a saga's history from its record and its running attempts.</summary>
internal static class HistoryView
{
    /// <summary>Returns the runs of all steps, ordered by start time.</summary>
    /// <param name="record">The saga.</param>
    /// <param name="state">The user's current state as JSON, or null if it cannot be written as JSON.</param>
    /// <param name="operationOf">Returns a step's forward operation.</param>
    /// <param name="traceOf">Returns the attempts of a step that is running in this activation, or null.</param>
    public static IReadOnlyList<SagaStepRun> Of(
        SagaRecord record, string? state, Func<int, SagaOperation> operationOf, Func<int, StepTrace?> traceOf)
    {
        var states = States(record, state);
        var ended = record.Runs.Select(run => new SagaStepRun
        {
            Step = record.Steps[run.Step].Name,
            Operation = run.IsCompensation ? SagaOperation.Compensate : operationOf(run.Step),
            State = run.End,
            StartedAt = run.StartedAt,
            EndedAt = run.EndedAt,
            Attempts = run.Trace.Attempts,
            LastAttempts = run.Trace.Last,
            Input = run.Trace.Input is { } input ? states.GetValueOrDefault(input) : null,
            Output = Output(run, states.GetValueOrDefault(run.Number)),
            Error = run.End is SagaStepState.Done or SagaStepState.Compensated
                ? null
                : run.Error ?? run.Trace.LastError ?? (IsLast(record, run) ? record.Steps[run.Step].Error : null),
        });

        // Steps without a run record: they are still running, or 0.1.0 stored their end.
        var others = Enumerable.Range(0, record.Steps.Count)
            .Where(step => record.Steps[step].StartedAt is not null && !record.Runs.Any(run => run.Step == step && IsLast(record, run)))
            .Select(step =>
            {
                var (stored, trace) = (record.Steps[step], traceOf(step) ?? StepTrace.None);
                return new SagaStepRun
                {
                    Step = stored.Name,
                    Operation = IsCompensation(stored.State) ? SagaOperation.Compensate : operationOf(step),
                    State = stored.State,
                    StartedAt = stored.StartedAt!.Value,
                    EndedAt = stored.EndedAt,
                    Attempts = trace.Attempts,
                    LastAttempts = trace.Last,
                    Input = trace.Input is { } input ? states.GetValueOrDefault(input) : null,
                    Error = stored.State is SagaStepState.Done or SagaStepState.Compensated
                        ? null
                        : trace.Last.LastOrDefault(attempt => attempt.Error is not null)?.Error ?? stored.Error,
                };
            });
        return [.. ended.Concat(others).OrderBy(run => run.StartedAt)];
    }

    /// <summary>Whether the run is the step's latest, which the step's own record describes.</summary>
    private static bool IsLast(SagaRecord record, StepRunRecord run) => run.IsCompensation == IsCompensation(record.Steps[run.Step].State);

    private static bool IsCompensation(SagaStepState state) =>
        state is SagaStepState.Compensating or SagaStepState.Compensated or SagaStepState.CompensationSkipped;

    private static string? Output(StepRunRecord run, string? after) => run switch
    {
        { End: not (SagaStepState.Done or SagaStepState.Compensated) } or { HasLostChange: true } => null,
        { Change: null } => "{}",
        { Change: var change } => after is null ? null : change.Result(after),
    };

    /// <summary>
    /// Reconstructs the user's state after each finished run, keyed by run number; 0 is the initial state. Works backward from the current
    /// state, and stops at the first run whose change was lost.
    /// </summary>
    private static Dictionary<int, string> States(SagaRecord record, string? state)
    {
        var states = new Dictionary<int, string>();
        if (state is null)
            return states;
        states[record.LastRun()] = state;
        foreach (var run in record.Runs.Reverse())
        {
            if (run.HasLostChange)
                break;
            states[run.Number - 1] = state = run.Change?.Undo(state) ?? state;
        }

        return states;
    }
}
