using Orleans.Concurrency;

namespace Cluster.Silo.Locks;

/// <summary>Detects deadlocks among lock owners across all shards. There is one grain, with key 0.</summary>
[Alias("Cluster.Silo.Locks.IDeadlockDetectorGrain")]
internal interface IDeadlockDetectorGrain : IGrainWithIntegerKey
{
    /// <summary>Reports that an owner has been waiting in the shard for some time.</summary>
    [Alias("Suspect"), OneWay]
    Task SuspectAsync(int shard);

    /// <summary>Reports that a transaction has been waiting for an item. Ignored unless an owner is waiting for a lock.</summary>
    [Alias("SuspectTransactions"), OneWay]
    Task SuspectTransactionsAsync();
}
