namespace Cluster.Transactions;

/// <summary>Specifies the final decision of a transaction.</summary>
public enum TransactionDecision
{
    /// <summary>None of the transaction takes effect.</summary>
    Aborted,

    /// <summary>All of the transaction takes effect.</summary>
    Committed,
}
