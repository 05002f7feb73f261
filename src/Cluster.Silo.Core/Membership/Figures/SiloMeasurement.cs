using Cluster.Membership;

namespace Cluster.Silo.Membership;

/// <summary>The statistics that a silo reports about itself.</summary>
/// <param name="Activations">Grain activations, Orleans' own included.</param>
/// <param name="CpuPercent">Processor use of the process since it was last measured, 0 to 100 over all cores; null the first time.</param>
/// <param name="MemoryBytes">Resident memory of the process.</param>
/// <param name="QuorumProblem">See <see cref="IQuorumStatus.Problem"/>.</param>
/// <param name="StorageProblem">Why grain storage or the membership store does not respond, or null.</param>
/// <param name="Backup">The state of the automatic backups, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Membership.SiloMeasurement")]
internal sealed record SiloMeasurement(
    [property: Id(0)] int Activations,
    [property: Id(1)] double? CpuPercent,
    [property: Id(2)] long MemoryBytes,
    [property: Id(3)] string? QuorumProblem,
    [property: Id(4)] string? StorageProblem,
    [property: Id(5)] BackupStatus? Backup = null);
