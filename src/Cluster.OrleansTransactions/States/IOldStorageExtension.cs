using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.OrleansTransactions;

/// <summary>Reaches the old storage of a grain's states. Only the grain's activation knows their types and providers.</summary>
[Alias("Cluster.OrleansTransactions.IOldStorageExtension")]
internal interface IOldStorageExtension : IGrainExtension
{
    /// <inheritdoc cref="IStateMover.HasCommittedAsync"/>
    [Alias("HasCommitted"), AlwaysInterleave]
    Task<bool> HasCommittedAsync(string state, Guid transaction);

    /// <summary>Moves the grain's states to their old storage, and returns how many had a value.</summary>
    [Alias("Export"), AlwaysInterleave]
    Task<int> ExportAsync();
}
