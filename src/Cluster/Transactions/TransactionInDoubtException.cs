namespace Cluster.Transactions;

/// <summary>
/// Thrown when a transaction times out while it is being decided. It may have committed, may still commit, or may abort, but it never takes
/// effect in part. Its participants decide among themselves once a majority of silos is reachable. Before you retry, read the data that it
/// would have written.
/// </summary>
[GenerateSerializer, Alias("Cluster.Transactions.TransactionInDoubtException")]
public sealed class TransactionInDoubtException : ClusterException
{
    /// <summary>Initializes the exception with a message and the name of the transaction.</summary>
    public TransactionInDoubtException(string message, string transaction) : base(message) => Transaction = transaction;

    /// <summary>Gets the name of the transaction.</summary>
    [Id(0)]
    public string Transaction { get; }
}
