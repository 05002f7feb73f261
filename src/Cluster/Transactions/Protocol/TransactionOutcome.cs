namespace Cluster.Transactions.Protocol;

/// <summary>A transaction's outcome as known to its coordinator.</summary>
internal enum TransactionOutcome
{
    Pending,
    Committed,
    Aborted,

    /// <summary>The coordinator did not learn the outcome in time. The participants decide among themselves.</summary>
    Unknown,
}
