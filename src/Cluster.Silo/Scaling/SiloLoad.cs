namespace Cluster.Silo.Scaling;

/// <summary>The load that a silo reports.</summary>
/// <param name="CpuPercent">CPU usage as a percentage of the available cores, or null if not yet measured.</param>
/// <param name="MemoryPercent">Resident memory as a percentage of the process's limit.</param>
/// <param name="TaskWait">How long a job's task waits for a worker.</param>
/// <param name="IsSettled">Whether all the silo's health checks pass, which is required for scaling in.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Scaling.SiloLoad")]
internal sealed record SiloLoad(
    [property: Id(0)] double? CpuPercent,
    [property: Id(1)] double MemoryPercent,
    [property: Id(2)] TimeSpan TaskWait,
    [property: Id(3)] bool IsSettled);
