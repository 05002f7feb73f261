namespace Cluster.Silo.Transactions.Hosting;

/// <summary>The sequencer, as participants call it. A silo whose manifest has this interface can read records with lent states.</summary>
[Alias("Cluster.Transactions.IStateBorrower")]
internal interface IStateBorrower : IGrainWithIntegerKey
{
    /// <summary>
    /// Asks for all borrowed states back, for a transaction that started at that time. The participant asks again while the transaction
    /// waits.
    /// </summary>
    [Alias("Recall"), ResponseTimeout("00:00:01")]
    Task RecallAsync(long startedAt);
}
