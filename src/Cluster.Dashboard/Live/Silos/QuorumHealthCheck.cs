using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Dashboard.Live;

/// <summary>Degraded while a silo reports that it has no quorum. <see cref="ClusterHealthCheck"/> covers an unreachable cluster.</summary>
internal sealed class QuorumHealthCheck(LiveState live) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(live.Silos.Current.Value?.QuorumProblem() is { } problem
            ? HealthCheckResult.Degraded(problem)
            : HealthCheckResult.Healthy("No silo reports a lost quorum."));
}
