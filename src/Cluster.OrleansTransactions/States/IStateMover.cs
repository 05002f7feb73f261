namespace Cluster.OrleansTransactions;

/// <summary>Moves one state of an activation between the two engines.</summary>
internal interface IStateMover
{
    /// <summary>Whether the old storage records that this state, as the manager of a transaction, committed it.</summary>
    Task<bool> HasCommittedAsync(Guid transaction);

    /// <summary>Moves the value to the old storage. Returns false if Cluster has none.</summary>
    Task<bool> ExportAsync();
}
