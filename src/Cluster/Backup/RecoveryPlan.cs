namespace Cluster.Backup;

/// <summary>Describes which disks a recovery would use and what it could lose. Registers are spread evenly across the shards.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.RecoveryPlan")]
public sealed class RecoveryPlan
{
    internal RecoveryPlan()
    {
    }

    /// <summary>Gets the running silos from whose disks the cluster continues.</summary>
    [Id(0)]
    public IReadOnlyList<string> Survivors { get; internal init; } = [];

    /// <summary>Gets the silos whose disks are abandoned, because the silo is down or is running with a different disk.</summary>
    [Id(1)]
    public IReadOnlyList<string> GivenUp { get; internal init; } = [];

    /// <summary>
    /// Gets the number of shards that still have a majority of their replicas. They keep every write on the surviving disks.
    /// </summary>
    [Id(2)]
    public int WholeShards { get; internal init; }

    /// <summary>
    /// Gets the number of shards that have only a minority of their replicas. They lose the writes that those replicas missed.
    /// </summary>
    [Id(3)]
    public int MinorityShards { get; internal init; }

    /// <summary>Gets the number of shards that have no replica left. They lose all their registers.</summary>
    [Id(4)]
    public int LostShards { get; internal init; }
}
