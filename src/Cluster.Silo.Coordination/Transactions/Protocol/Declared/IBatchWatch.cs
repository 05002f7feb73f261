using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>Observes batches of declared transactions, for diagnostics only.</summary>
internal interface IBatchWatch
{
    /// <summary>Called when an attempt at a batch ends.</summary>
    /// <param name="batch">The attempt's ID.</param>
    /// <param name="transactions">The number of transactions in the batch.</param>
    /// <param name="participants">The participants' names.</param>
    /// <param name="beganAt">The attempt's start time, by the sequencer's clock.</param>
    /// <param name="outcome">The attempt's outcome.</param>
    void Ended(TransactionId batch, int transactions, IReadOnlyCollection<string> participants, TimeSpan beganAt, OutcomeEffect outcome);
}
