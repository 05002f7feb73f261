namespace Cluster.Silo.Membership;

/// <summary>Moves this silo's replicas to other silos.</summary>
internal interface IHandOver
{
    /// <summary>Starts the move unless it has started, and returns how many shards still need this silo.</summary>
    /// <exception cref="ClusterException">No other silo stays in the cluster.</exception>
    Task<int> LeaveAsync();
}
