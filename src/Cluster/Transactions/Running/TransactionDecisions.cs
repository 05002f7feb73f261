using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>
/// Stores the decisions of transactions that are decided by register. A transaction's first decision wins, and remains until it is deleted.
/// </summary>
internal sealed class TransactionDecisions(ClusterRegisters registers)
{
    private readonly RegisterDecisions _decisions = new(registers);

    /// <summary>Sets the decision unless one exists.</summary>
    /// <returns>The stored decision, or null if it is unknown.</returns>
    public async Task<Decision?> SetAsync(string transaction, Decision decision) =>
        await _decisions.DecideAsync(NameOf(transaction), decision == Decision.Committed, CancellationToken.None)
            .ConfigureAwait(true) switch
        {
            true => Decision.Committed,
            false => Decision.Aborted,
            null => null,
        };

    /// <summary>Sets the decision unless one exists, and returns the stored decision.</summary>
    /// <exception cref="QuorumUnreachableException">No quorum responded in time, so the decision is unknown.</exception>
    /// <exception cref="ArgumentException">The transaction name is invalid.</exception>
    public async Task<Decision> DecideAsync(string transaction, Decision decision, CancellationToken cancellationToken) =>
        await SetAsync(transaction, decision).WaitAsync(cancellationToken).ConfigureAwait(true) ?? throw new QuorumUnreachableException(
            $"The decision of transaction {transaction} can't be read now: no majority of its register's replicas answered in time. "
                + $"Try again.",
            mayHaveTakenEffect: true);

    /// <summary>Deletes the decision. The coordinator calls this once every participant has applied it and will not ask again.</summary>
    public Task ForgetAsync(string transaction) => _decisions.ForgetAsync(NameOf(transaction), CancellationToken.None);

    private static RegisterPromise NameOf(string transaction) =>
        RegisterPromise.TryParse(transaction)
            ?? throw new ArgumentException($"'{transaction}' is not the name of a transaction.", nameof(transaction));
}
