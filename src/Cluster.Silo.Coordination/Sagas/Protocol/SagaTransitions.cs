using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// The saga's transition function, which marks every step or compensation that can start now. It is pure, so the next action depends only
/// on the plan, the record, the running attempts and the time. See Garcia-Molina and Salem, "Sagas", SIGMOD 1987, section 4 (backward and
/// forward recovery).
/// </summary>
internal static class SagaTransitions
{
    public static SagaRecord Advance(SagaPlan plan, SagaRecord record, IAttempts attempts, DateTimeOffset now, SagaRules rules)
    {
        if (record.State == SagaState.Running && Failed(record) is { } failed)
        {
            record = record with
            {
                State = SagaState.Compensating,
                Failure = record.Failure ?? $"{plan.Steps[failed].Name}: {record.Steps[failed].Error}",
            };
        }

        if (record.State != SagaState.Running)
            return record.State == SagaState.Compensating ? Backward(plan, record, attempts, now, rules) : record;

        // A wait that ends can start the next stage or a rollback, so advance again.
        record = Forward(plan, record, now);
        var waited = SagaWaits.Advance(plan, record, now);
        return ReferenceEquals(waited, record) ? record : Advance(plan, waited, attempts, now, rules);
    }

    private static int? Failed(SagaRecord record)
    {
        for (var step = 0; step < record.Steps.Count; step++)
        {
            if (record.Steps[step].State is SagaStepState.Refused or SagaStepState.Failed)
                return step;
        }

        return null;
    }

    private static SagaRecord Forward(SagaPlan plan, SagaRecord record, DateTimeOffset now)
    {
        var open = Where(record, state => state is not (SagaStepState.Done or SagaStepState.Skipped));
        if (open.Count == 0)
            return record with { State = SagaState.Completed, EndedAt = now };

        var stage = open.Min(step => plan.Steps[step].Stage);
        foreach (var step in open.Where(step => plan.Steps[step].Stage == stage && record.Steps[step].State == SagaStepState.Waiting))
            record = record.With(step, old => old with { State = SagaStepState.Running, StartedAt = now });
        return record;
    }

    private static SagaRecord Backward(SagaPlan plan, SagaRecord record, IAttempts attempts, DateTimeOffset now, SagaRules rules)
    {
        for (var step = 0; step < record.Steps.Count; step++)
        {
            if (record.Steps[step].IsAsleep && !(record.Steps[step].AwaitsChild && rules.AwaitsChildren))
                record = record.EndWait(step, SagaStepState.Refused, "The saga began compensating while this step was waiting.", now);
        }

        var running = Where(record, state => state == SagaStepState.Running);
        if ((rules.AwaitsAttempts && running.Any(attempts.IsInFlight)) || record.Steps.Any(step => step.AwaitsChild))
            return record;

        // These steps are marked as running but have no active attempt, so no outcome will ever be reported.
        foreach (var step in running)
        {
            record = attempts.MayHaveBegun(step)
                ? record.End(
                    step,
                    old => old with
                    {
                        State = SagaStepState.Failed,
                        Error = old.Error ?? "The saga began compensating before this step's outcome was known.",
                        IsStuck = false,
                    },
                    now)
                : record.With(step, old => old with { State = SagaStepState.Waiting, StartedAt = null });
        }

        var undone = Where(record, NeedsCompensation(rules)).Where(step => plan.Steps[step].CanCompensate).ToList();
        if (undone.Count == 0)
            return record with { State = SagaState.Compensated, EndedAt = now };

        var stage = rules.CompensatesInReverse ? undone.Max(step => plan.Steps[step].Stage) : undone.Min(step => plan.Steps[step].Stage);
        foreach (var step in undone.Where(
            step => plan.Steps[step].Stage == stage && record.Steps[step].State != SagaStepState.Compensating))
        {
            record = record.With(
                step, old => old with { State = SagaStepState.Compensating, StartedAt = now, EndedAt = null, IsStuck = false });
        }
        return record;
    }

    private static Func<SagaStepState, bool> NeedsCompensation(SagaRules rules) => state =>
        state is SagaStepState.Done or SagaStepState.Compensating || (state == SagaStepState.Failed && rules.CompensatesUnknown);

    private static List<int> Where(SagaRecord record, Func<SagaStepState, bool> wanted) =>
        [.. Enumerable.Range(0, record.Steps.Count).Where(step => wanted(record.Steps[step].State))];
}
