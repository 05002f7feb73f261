namespace Cluster.Transactions.Running;

/// <summary>Work in the coordinator's process that must be finished before the next attempt starts or the caller continues.</summary>
internal interface IAttemptObserver
{
    /// <summary>Whether the code uses one of the caller's objects. The caller then waits for the code even after a timeout.</summary>
    bool BorrowsFromCaller => false;

    /// <summary>Called when the transaction's code has returned or thrown. An exception counts as one that the code threw.</summary>
    void CodeEnded();

    /// <summary>Called when the code has ended and the outcome is known or in doubt. Must not throw.</summary>
    Task AttemptEndedAsync(bool isCommitted);
}
