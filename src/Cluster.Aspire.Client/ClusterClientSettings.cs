namespace Cluster;

/// <summary>What <c>AddClusterClient</c> adds beside the client. Bound from the section <c>Aspire:Cluster</c>.</summary>
public sealed class ClusterClientSettings
{
    /// <summary>Whether to leave out the health check <c>cluster</c>, which fails while no silo answers.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Whether to leave out the traces of locks, registers and transactions.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>Whether to leave out the metrics of locks, registers and transactions.</summary>
    public bool DisableMetrics { get; set; }
}
