using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Silo.Health;

/// <summary>
/// Reports degraded if the membership store is unreachable, because the silo keeps serving. Reports unhealthy if the store has lost the
/// silo's row, because the silo is then no longer a member.
/// </summary>
internal sealed class MembershipStoreHealthCheck(MembershipStoreWatch watch, TimeProvider time) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            watch.IsForgotten ? new HealthCheckResult(
                context.Registration.FailureStatus,
                "The membership store has no row for this silo: it has lost its data. "
                    + "The silo exits, and rejoins when it is restarted.")
            : watch.Current is { } outage ? HealthCheckResult.Degraded(
                $"The membership store has not answered for {time.GetElapsedTime(outage.Since).TotalSeconds:0} s; "
                + $"the silo keeps serving with its last known membership. {outage.Reason}")
            : HealthCheckResult.Healthy("The membership store answers."));
}
