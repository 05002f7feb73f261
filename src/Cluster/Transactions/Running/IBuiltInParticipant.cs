namespace Cluster.Transactions.Running;

/// <summary>A built-in participant, which can explain a no vote.</summary>
internal interface IBuiltInParticipant : ITransactionParticipant
{
    /// <summary>After a no vote: the permanent failure to report to the caller, or null if a retry may succeed.</summary>
    Exception? Refusal { get; }

    /// <summary>After a retryable no vote: the cause, or null if there are no details.</summary>
    Exception? RefusalCause { get; }

    /// <summary>
    /// Called after the transaction's code threw. Returns whether it read a consistent snapshot here, so that the exception is meaningful.
    /// </summary>
    ValueTask<bool> ConfirmAsync(CancellationToken cancellationToken);

    /// <summary>Whether an exception from the transaction's code indicates a conflict with concurrent work.</summary>
    bool IsConflict(Exception failure);
}
