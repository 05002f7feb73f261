namespace Cluster.Backup;

/// <summary>What a recovery would continue from, and what it may lose. Registers are spread evenly over the shards.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.RecoveryPlan")]
public sealed class RecoveryPlan
{
    internal RecoveryPlan()
    {
    }

    /// <summary>The running silos whose disks the cluster continues from.</summary>
    [Id(0)]
    public IReadOnlyList<string> Survivors { get; internal init; } = [];

    /// <summary>The silos whose disks are given up: they do not run, or run with another disk.</summary>
    [Id(1)]
    public IReadOnlyList<string> GivenUp { get; internal init; } = [];

    /// <summary>Shards with a majority of their replicas. They keep every write that these disks hold.</summary>
    [Id(2)]
    public int WholeShards { get; internal init; }

    /// <summary>Shards with only a minority of their replicas. They lose the writes that these replicas had missed.</summary>
    [Id(3)]
    public int MinorityShards { get; internal init; }

    /// <summary>Shards without a replica. They lose all their registers.</summary>
    [Id(4)]
    public int LostShards { get; internal init; }
}
