namespace Cluster.Transactions;

/// <summary>A transaction that is prepared at a participant that does not yet have the decision.</summary>
/// <param name="Transaction">The name of the transaction. See <see cref="ClusterTransaction.Name"/>.</param>
/// <param name="Participant">The ID of the prepared grain.</param>
/// <param name="StartedAt">When the transaction's first attempt began, by the coordinator's clock.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.UndecidedTransaction")]
public sealed record UndecidedTransaction(
    [property: Id(0)] string Transaction, [property: Id(1)] string Participant, [property: Id(2)] DateTimeOffset StartedAt);
