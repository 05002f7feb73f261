namespace Cluster;

/// <summary>
/// Controls the health check and telemetry that <c>AddClusterClient</c> adds. Bound from the <c>Aspire:Cluster</c> section.
/// </summary>
public sealed class ClusterClientSettings
{
    /// <summary>Gets or sets whether to disable the <c>cluster</c> health check, which fails while no silo responds.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Gets or sets whether to disable tracing of locks, registers and transactions.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>Gets or sets whether to disable the metrics of locks, registers and transactions.</summary>
    public bool DisableMetrics { get; set; }
}
