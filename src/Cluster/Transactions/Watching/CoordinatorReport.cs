namespace Cluster.Transactions.Watching;

/// <summary>A client's transaction activity since its previous report.</summary>
/// <param name="Counts">The statistics of all finished attempts.</param>
/// <param name="Attempts">The details of the most recent attempts.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.CoordinatorReport")]
internal sealed record CoordinatorReport([property: Id(0)] TransactionStatistics Counts, [property: Id(1)] AttemptReport[] Attempts);
