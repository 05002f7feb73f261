using Cluster.Registers;
using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>A saga whose step mutates a list in place and then fails.</summary>
public sealed class BasketSaga : Saga<Play>
{
    public override string Name => "basket";

    public static Register<Guarded<List<string>>> Basket(ClusterClient cluster, string script) =>
        cluster.Registers.Get<Guarded<List<string>>>($"tests/{script}/basket");

    protected override void Define(SagaBuilder<Play> saga) => saga.Step("add", AddAsync, (_, _) => Task.CompletedTask, ScriptedSaga.Quick);

    private static async Task AddAsync(SagaStep<Play> step, CancellationToken cancellationToken) => await step.ApplyAsync(
        Basket(step.Cluster, step.State.Script),
        items =>
        {
            items!.Add("pear");
            return items.Count > 1 ? throw new SagaStepRefusedException("The basket is full.") : items;
        },
        cancellationToken);
}
