namespace Cluster.Transactions;

/// <summary>Specifies the kind of a transaction event.</summary>
public enum TransactionEventKind
{
    /// <summary>A participant was called for the first time or, at the coordinator, the attempt began.</summary>
    Begun,

    /// <summary>The transaction is waiting at a participant for a lock that other transactions hold.</summary>
    Waits,

    /// <summary>A lock that the transaction was waiting for was granted.</summary>
    Granted,

    /// <summary>A participant at which the transaction only read confirmed that the reads are still valid.</summary>
    Validated,

    /// <summary>The coordinator requested the commit.</summary>
    Asked,

    /// <summary>A participant voted yes, and so promised to commit on request.</summary>
    Prepared,

    /// <summary>A prepared participant received no decision in time, and is asking the other participants.</summary>
    InDoubt,

    /// <summary>The transaction committed. At a participant, its writes are applied.</summary>
    Committed,

    /// <summary>The transaction aborted. At a participant, its work is undone.</summary>
    Aborted,

    /// <summary>The coordinator timed out while the transaction was being decided.</summary>
    Unknown,
}
