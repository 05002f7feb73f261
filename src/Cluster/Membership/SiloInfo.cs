namespace Cluster.Membership;

/// <summary>Describes a silo, as reported by membership and by the silo itself.</summary>
/// <param name="Name">The silo's stable name, such as silo-1. Unlike the address, it survives a restart.</param>
/// <param name="Address">The address and generation, in Orleans' format.</param>
/// <param name="State">The Orleans membership status: Joining, Active, ShuttingDown, Stopping or Dead.</param>
/// <param name="StartedAt">The time this instance of the silo joined (UTC).</param>
/// <param name="Activations">The number of grain activations on the silo, or null if the silo did not respond.</param>
/// <param name="CpuPercent">The CPU usage of the silo's process, from 0 to 100 across all cores, or null if unknown.</param>
/// <param name="MemoryBytes">The resident memory of the silo's process, in bytes, or null if unknown.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Membership.SiloInfo")]
public sealed record SiloInfo(
    [property: Id(0)] string Name,
    [property: Id(1)] string Address,
    [property: Id(2)] string State,
    [property: Id(3)] DateTimeOffset StartedAt,
    [property: Id(4)] int? Activations,
    [property: Id(5)] double? CpuPercent,
    [property: Id(6)] long? MemoryBytes)
{
    /// <summary>
    /// Gets the reason why the silo has had no quorum of register replicas for several seconds. Locks, transactions and sagas need that
    /// quorum too. Null if the silo has one, or did not respond.
    /// </summary>
    [Id(7)]
    public string? QuorumProblem { get; init; }

    /// <summary>
    /// Gets the reason why grain storage or the membership store does not respond to the silo, or names a disk that is full. Null if the
    /// silo did not respond. A database that hangs shows about two seconds after the first request.
    /// </summary>
    [Id(8)]
    public string? StorageProblem { get; init; }

    /// <summary>Gets the state of the automatic backups. Null if the silo has none configured, or did not respond.</summary>
    [Id(9)]
    public BackupStatus? Backup { get; init; }
}
