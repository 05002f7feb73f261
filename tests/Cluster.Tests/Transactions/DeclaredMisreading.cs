using Cluster.Transactions;

namespace Cluster.Tests.Transactions;

/// <summary>Wrongly reads an account's balance as a boolean.</summary>
[GenerateSerializer, Immutable]
internal sealed record DeclaredMisreading([property: Id(0)] IAccountGrain Account) : IDeclaredTransaction<bool>
{
    private DeclaredState<bool> Balance => DeclaredState.Of<bool>(Account, "balance");

    public IEnumerable<DeclaredState> States => [Balance];

    public bool Run(DeclaredStates states) => states.Read(Balance);
}
