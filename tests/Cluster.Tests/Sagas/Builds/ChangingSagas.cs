using Cluster.Sagas;

namespace Cluster.Tests.Sagas.Builds;

/// <summary>Which build of the application a silo runs.</summary>
internal sealed record Deployment(bool IsNew);

[GenerateSerializer]
internal sealed record Invoice<TAmount>([property: Id(0)] TAmount Amount, [property: Id(1)] TimeSpan Timeout, [property: Id(2)] string Log);

internal sealed record SignedVerdict(bool Agrees, string Note, string Department);

/// <summary>A saga whose new build changes its definition but keeps its version. The saga's name selects the change.</summary>
internal abstract class ChangingSaga<TAmount>(Deployment deployment) : Saga<Invoice<TAmount>>
{
    protected override void Define(SagaBuilder<Invoice<TAmount>> saga)
    {
        var change = deployment.IsNew ? Name : "";
        _ = this is MovedPivot && !deployment.IsNew
            ? saga.Pivot("a", LogAsync)
            : saga.Step("a", LogAsync, change == nameof(RemovedCompensation) ? null : LogAsync);
        saga.WaitForSignal<int>(
            "first",
            state => state.Timeout,
            (state, number) => state with { Log = $"{state.Log}{number};" },
            this is MovedPivot || (this is RemovedTimedOut && !deployment.IsNew) ? state => state : null);
        _ = change == nameof(ChangedPayload)
            ? saga.WaitForSignal<SignedVerdict>("go", Timeout.InfiniteTimeSpan, (state, _) => state)
            : saga.WaitForSignal<Verdict>("go", Timeout.InfiniteTimeSpan, (state, go) => state with { Log = $"{state.Log}{go.Note};" });
        _ = change == nameof(MergedStages)
            ? saga.Parallel(stage => stage.Step("b", LogAsync).Step("c", LogAsync))
            : saga.Step("b", LogAsync).Step(change == nameof(RenamedStep) ? "d" : "c", LogAsync);
    }

    private static Task LogAsync(SagaStep<Invoice<TAmount>> step, CancellationToken cancellationToken)
    {
        step.Update(state => state with { Log = $"{state.Log}{(step.Operation == SagaOperation.Run ? "" : "undo ")}{step.Name};" });
        return Task.CompletedTask;
    }
}

internal sealed class MovedPivot(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class RemovedCompensation(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class RemovedTimedOut(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class ChangedPayload(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class MergedStages(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class RenamedStep(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class RemovedClass(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class ChangedState<TAmount>(Deployment deployment) : ChangingSaga<TAmount>(deployment)
{
    public override string Name => "ChangedState";
}

internal sealed class Unchanged(Deployment deployment) : ChangingSaga<int>(deployment);

internal sealed class ChangedChild(Deployment deployment) : Saga<Invoice<int>>
{
    protected override void Define(SagaBuilder<Invoice<int>> saga) =>
        saga.Child("child", deployment.IsNew ? nameof(MovedPivot) : nameof(Unchanged), state => state, (_, child) => child);
}

internal sealed class ParentOfPausedChild : Saga<Invoice<int>>
{
    protected override void Define(SagaBuilder<Invoice<int>> saga) => saga.Child("child", nameof(RenamedStep), state => state);
}
