namespace Cluster.Transactions;

/// <summary>Specifies a participant's reply to a request to prepare.</summary>
public enum TransactionVote
{
    /// <summary>The participant cannot commit, so the transaction aborts.</summary>
    No,

    /// <summary>The participant has durably promised to commit on request.</summary>
    Yes,

    /// <summary>
    /// The participant has nothing to commit, and its reads are still valid. It receives no further calls for this transaction.
    /// </summary>
    ReadOnly,
}
