using Cluster.Transactions;

namespace Cluster.Tests.Transactions;

/// <summary>A grain that has transactional state but lacks the required <c>[Reentrant]</c> attribute.</summary>
internal sealed class UnguardedGrain([TransactionalState("value")] ITransactionalState<int> value) : Grain, IUnguardedGrain
{
    public Task<int> ReadAsync() => value.ReadAsync();
}
