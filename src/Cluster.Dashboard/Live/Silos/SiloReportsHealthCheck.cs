using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Dashboard.Live;

/// <summary>Degraded while a silo has no quorum or no storage. <see cref="ClusterHealthCheck"/> covers an unreachable cluster.</summary>
internal sealed class SiloReportsHealthCheck(LiveState live) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(live.Silos.Current.Value?.Problems().ToArray() is [_, ..] problems
            ? HealthCheckResult.Degraded(string.Join(' ', problems))
            : HealthCheckResult.Healthy("No silo reports a problem."));
}
