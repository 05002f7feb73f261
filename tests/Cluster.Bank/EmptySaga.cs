using Cluster.Sagas;

namespace Cluster.Bank;

/// <summary>Three steps that do nothing, so that a benchmark sees only the cost of a saga.</summary>
internal sealed class EmptySaga : Saga<string>
{
    protected override void Define(SagaBuilder<string> saga) =>
        saga.Step("first", Skip, Skip).Step("second", Skip, Skip).Step("third", Skip, Skip);

    private static Task Skip(SagaStep<string> step, CancellationToken cancellationToken) => Task.CompletedTask;
}
