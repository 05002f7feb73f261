using Cluster.Sagas;
using Cluster.Tests.Backup;

namespace Cluster.Tests.Longevity;

[GenerateSerializer]
internal sealed record Loan([property: Id(0)] int Days, [property: Id(1)] bool IsRepaid, [property: Id(2)] string Note = "");

/// <summary>Takes a coin from a pot. After some days, it pays the coin into the next pot, or is refused and puts it back.</summary>
internal sealed class LoanSaga : Saga<Loan>
{
    public override string Name => "loan";

    protected override void Define(SagaBuilder<Loan> saga) => saga
        .Step("lend", (step, token) => AddAsync(step, 0, -1, token), (step, token) => AddAsync(step, 0, 1, token))
        .Delay("term", loan => TimeSpan.FromDays(loan.Days))
        .Pivot("repay", (step, token) => step.State.IsRepaid ? AddAsync(step, 1, 1, token) : throw new SagaStepRefusedException("Unpaid."));

    private static Task AddAsync(SagaStep<Loan> step, int pot, int coins, CancellationToken cancellationToken) =>
        step.ApplyAsync(MoveSaga.Pot(step.Cluster, pot), held => held + coins, cancellationToken);
}
