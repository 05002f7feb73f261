using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Dashboard.Live;

/// <summary>
/// Reports an unreachable cluster as degraded, because the dashboard still serves. The check fails for the first seconds instead, so that
/// readiness implies a connection. An AppHost starts the dashboard with the silos, so there it fails until one responds.
/// </summary>
internal sealed class ClusterHealthCheck(LiveState live, ClusterConnection cluster, IConfiguration configuration) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(live.Silos.Current switch
        {
            { Value: null } when cluster.IsNew || configuration["CLUSTER_CONTROL_URL"] is { Length: > 0 } =>
                new HealthCheckResult(context.Registration.FailureStatus, "Connecting to the cluster."),
            { Problem: { } problem } => HealthCheckResult.Degraded($"The cluster cannot be reached. {problem}"),
            { Value: null } => HealthCheckResult.Degraded("The cluster has not been reached yet."),
            { Value: { } silos } => HealthCheckResult.Healthy($"{silos.Count(silo => silo.IsActive())} silos are active."),
        });
}
