using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Compares a stored saga with the build that is to run it. The record and the plan must have the same step names.</summary>
internal static class SagaBuilds
{
    /// <summary>Returns the first change that would give the record another meaning, or null.</summary>
    public static string? Difference(SagaPlan plan, SagaRecord record) => record.Steps
        .Zip(plan.Steps, (stored, planned) => Difference(record, stored, planned) is { } why ? $"the step '{stored.Name}' {why}" : null)
        .FirstOrDefault(difference => difference is not null);

    /// <summary>
    /// Describes a saga that has no description, and checks the signals that arrived while it was paused. A description is never updated,
    /// so the build that started a saga can always continue it. Returns the same object if nothing changes.
    /// </summary>
    public static SagaRecord Adopt(SagaPlan plan, SagaRecord record)
    {
        if (record.Steps[0].CanCompensate is null)
            record = record with { Data = plan.DescribeState(record.Data), Steps = [.. record.Steps.Zip(plan.Steps, Describe)] };

        StepRecord[] steps = [.. record.Steps.Zip(plan.Steps, (step, planned) => IsOpen(record, step) ? CheckSignal(step, planned) : step)];
        return steps.SequenceEqual(record.Steps) ? record : record with { Steps = steps };
    }

    private static string? Difference(SagaRecord record, StepRecord stored, PlannedStep planned) => stored switch
    {
        // Records that 0.1.0 stored have neither stages nor the pivot.
        { Stage: not null } when stored.IsPivot != planned.IsPivot => stored.IsPivot ? "is no longer the pivot" : "has become the pivot",
        { Stage: { } stage } when stage != planned.Stage => $"has moved from stage {stage + 1} to stage {planned.Stage + 1}",
        { CanCompensate: true } or { State: SagaStepState.Compensating } when !planned.CanCompensate => "has lost its compensation",
        { HandlesTimeout: true } or { HasTimedOut: true, State: SagaStepState.Running } when !planned.HandlesTimeout =>
            "has lost its timedOut function",
        { ChildKind: { } kind } when kind != planned.ChildKind => $"ran the child saga '{kind}' and now runs '{planned.ChildKind}'",
        { Signal: { } signal, IsSignalUnchecked: false } when IsOpen(record, stored) && planned.CheckSignal(signal) is { } error =>
            $"cannot read its stored signal. {error}",
        _ => null,
    };

    private static bool IsOpen(SagaRecord record, StepRecord step) =>
        record.State == SagaState.Running && step.State is SagaStepState.Waiting or SagaStepState.Running;

    private static StepRecord Describe(StepRecord step, PlannedStep planned) => step with
    {
        Stage = planned.Stage,
        IsPivot = planned.IsPivot,
        CanCompensate = planned.CanCompensate,
        HandlesTimeout = planned.HandlesTimeout,
        ChildKind = planned.ChildKind,
    };

    private static StepRecord CheckSignal(StepRecord step, PlannedStep planned)
    {
        if ((step.IsSignalUnchecked ? step.Signal : step.UnreadableSignal) is not { } signal)
            return step;

        if (planned.CheckSignal(signal) is not { } error)
            return step.WithSignal(signal, isUnchecked: false);

        // The signal was acknowledged, so its wait must not time out. Pausing would leave no way out if no build can read the payload.
        return step with
        {
            Signal = null,
            IsSignalUnchecked = false,
            UnreadableSignal = signal,
            DueAt = DefinedWait.Never,
            IsStuck = true,
            Error = $"Send a corrected signal. The one from {signal.By} arrived while the saga was paused, and cannot be read: {error}",
        };
    }
}
