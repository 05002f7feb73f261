using Cluster.Registers;
using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>A saga whose only step withdraws from two registers. The second may be empty.</summary>
public sealed class TwoRegistersSaga : Saga<Play>
{
    public override string Name => "two-registers";

    protected override void Define(SagaBuilder<Play> saga) => saga.Step("take", TakeAsync, GiveBackAsync, ScriptedSaga.Quick);

    public static Register<Guarded<int>> Register(ClusterClient cluster, string script, string name) =>
        cluster.Registers.Get<Guarded<int>>($"tests/{script}/{name}");

    private static async Task TakeAsync(SagaStep<Play> step, CancellationToken cancellationToken)
    {
        foreach (var name in (string[])["first", "second"])
        {
            await step.ApplyAsync(
                Register(step.Cluster, step.State.Script, name),
                left => left > 0 ? left - 1 : throw new SagaStepRefusedException($"The {name} is empty."),
                cancellationToken);
        }
    }

    private static async Task GiveBackAsync(SagaStep<Play> step, CancellationToken cancellationToken)
    {
        foreach (var name in (string[])["first", "second"])
            await step.ApplyAsync(Register(step.Cluster, step.State.Script, name), left => left + 1, cancellationToken);
    }
}
