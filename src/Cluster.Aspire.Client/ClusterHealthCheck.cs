using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireClient;

/// <summary>Healthy when a silo answers. The health check service reports the exception of a call that fails.</summary>
internal sealed class ClusterHealthCheck(ClusterClient cluster) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var silos = await cluster.Silos.ListAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        return HealthCheckResult.Healthy($"Silos: {silos.Count}");
    }
}
