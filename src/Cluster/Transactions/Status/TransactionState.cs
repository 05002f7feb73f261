namespace Cluster.Transactions;

/// <summary>Specifies the state of a transaction attempt.</summary>
public enum TransactionState
{
    /// <summary>The attempt is running its code or waiting for a lock.</summary>
    Active,

    /// <summary>A participant has voted yes and has not yet received the decision.</summary>
    Prepared,

    /// <summary>The attempt has taken effect.</summary>
    Committed,

    /// <summary>The attempt has not taken effect and never will.</summary>
    Aborted,

    /// <summary>The coordinator timed out before it learned the outcome, and no participant has reported one since.</summary>
    Unknown,
}
