namespace Cluster.Silo.Transactions.Hosting;

/// <summary>The sequencer's interface for participants.</summary>
[Alias("Cluster.Transactions.IStateBorrower")]
internal interface IStateBorrower : IGrainWithIntegerKey
{
    /// <summary>
    /// Recalls all borrowed states for a waiting transaction with the given start time. The participant repeats the call while the
    /// transaction waits.
    /// </summary>
    [Alias("Recall"), ResponseTimeout("00:00:01")]
    Task RecallAsync(long startedAt);
}
