namespace Cluster.Transactions;

/// <summary>Specifies why a transaction was aborted.</summary>
public enum TransactionAbortCause
{
    /// <summary>The transaction's own code requested the abort.</summary>
    Requested,

    /// <summary>The transaction timed out before anything was prepared.</summary>
    Deadline,

    /// <summary>An older transaction needed one of this transaction's locks (wound-wait).</summary>
    Wounded,

    /// <summary>A participant lost the transaction's work because it moved, crashed or received no message for too long.</summary>
    ParticipantLost,

    /// <summary>A participant refused to prepare, or a participant in doubt aborted the transaction first.</summary>
    Refused,

    /// <summary>A value that was read without a lock has since changed.</summary>
    Overtaken,

    /// <summary>
    /// A call in the transaction threw after it had written, and the exception was caught. The call's writes cannot be undone on their own.
    /// </summary>
    CallFailed,
}
