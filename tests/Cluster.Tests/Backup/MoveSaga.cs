using Cluster.Registers;
using Cluster.Sagas;

namespace Cluster.Tests.Backup;

[GenerateSerializer]
internal sealed record Move([property: Id(0)] int From);

/// <summary>Moves a coin from one pot to the next.</summary>
internal sealed class MoveSaga : Saga<Move>
{
    public const int Pots = 8;

    public override string Name => "move";

    public static Register<Guarded<int>> Pot(ClusterClient cluster, int pot) => cluster.Registers.Get<Guarded<int>>($"pots/{pot % Pots}");

    protected override void Define(SagaBuilder<Move> saga) => saga
        .Step(
            "take",
            (step, token) => AddAsync(step, step.State.From, -1, token),
            (step, token) => AddAsync(step, step.State.From, 1, token))
        .Pivot("give", (step, token) => AddAsync(step, step.State.From + 1, 1, token));

    private static Task AddAsync(SagaStep<Move> step, int pot, int coins, CancellationToken cancellationToken) =>
        step.ApplyAsync(Pot(step.Cluster, pot), held => held + coins, cancellationToken);
}
