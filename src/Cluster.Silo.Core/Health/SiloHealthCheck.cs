using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Runtime;

namespace Cluster.Silo.Health;

/// <summary>Reports healthy when this silo is active in membership, so that it hosts grains and its gateway accepts clients.</summary>
internal sealed class SiloHealthCheck(IClusterMembershipService membership, ILocalSiloDetails local) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var snapshot = membership.CurrentSnapshot;
        var status = snapshot.GetSiloStatus(local.SiloAddress);
        var peers = snapshot.Members.Values.Count(
            member => member.Status == SiloStatus.Active && !member.SiloAddress.Equals(local.SiloAddress));
        return Task.FromResult(status == SiloStatus.Active
            ? HealthCheckResult.Healthy($"{local.Name} ({local.SiloAddress}) is active with {peers} other silos.")
            : new HealthCheckResult(context.Registration.FailureStatus,
                $"{local.Name} ({local.SiloAddress}) is {status}, not yet or no longer active in membership."));
    }
}
