namespace Cluster.OrleansTransactions;

/// <summary>Specifies which value counts if Orleans' engine has changed a state of which Cluster has another value.</summary>
public enum StateConflictRule
{
    /// <summary>Neither. Transactions that use the state fail, and name it.</summary>
    Fail,

    /// <summary>Cluster's value.</summary>
    KeepCluster,

    /// <summary>The value in the old storage.</summary>
    KeepOrleans,
}
