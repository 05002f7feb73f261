namespace Cluster.Transactions;

/// <summary>Thrown when a transaction was aborted. None of its writes has taken effect or ever will.</summary>
[GenerateSerializer, Alias("Cluster.Transactions.TransactionAbortedException")]
public sealed class TransactionAbortedException : ClusterException
{
    /// <summary>Initializes the exception with a message, a cause and an optional inner exception.</summary>
    public TransactionAbortedException(string message, TransactionAbortCause cause, Exception? innerException = null)
        : base(message, innerException) => Cause = cause;

    /// <summary>Gets the cause of the abort. If there were several attempts, this is the cause of the last one.</summary>
    [Id(0)]
    public TransactionAbortCause Cause { get; }
}
