namespace Cluster.Dashboard.Live;

/// <summary>One sample of a silo's metrics. Unreported metrics are null.</summary>
internal readonly record struct SiloSample(DateTimeOffset At, int? Activations, double? CpuPercent, long? MemoryBytes);
