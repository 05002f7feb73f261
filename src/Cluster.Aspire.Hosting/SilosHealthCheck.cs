using Cluster.LocalHosting.Control;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireHosting;

/// <summary>Healthy when each silo runs, apart from those that were stopped on purpose.</summary>
internal sealed class SilosHealthCheck(LocalApplication application) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var silos = application.Statuses
            .Where(status => status is { Group: SiloGroup.GroupName, State: not (ResourceState.Exited or ResourceState.Stopping) })
            .ToList();
        var problems = silos.Where(silo => silo.State != ResourceState.Running)
            .Select(silo => $"{silo.Name}: {silo.Reason ?? $"{silo.State}"}");
        var problem = silos.Count == 0 ? "No silo is running." : string.Join("; ", problems);
        return Task.FromResult(problem.Length == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(problem));
    }
}
