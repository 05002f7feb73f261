using Cluster.Silo.Locks.Deadlocks;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks;

/// <summary>A source of waits for resources other than locks, which can form a cycle together with lock waits.</summary>
internal interface IWaitSource
{
    /// <summary>Collects the current holders and waiters from all silos that respond in time.</summary>
    Task<IEnumerable<GraphEntry>> CollectAsync(TimeSpan timeout);

    /// <summary>Returns the attempts that their coordinators confirm as running within the timeout.</summary>
    Task<IReadOnlySet<TransactionId>> FindRunningAsync(IEnumerable<TransactionOrigin> attempts, TimeSpan timeout);
}
