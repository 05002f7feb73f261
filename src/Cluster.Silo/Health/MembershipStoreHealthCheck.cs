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
                "The membership store has no row of this silo: it has lost its data. "
                    + "The silo ends, to join again when it is started again.")
            : watch.Current is { } outage ? HealthCheckResult.Degraded(
                $"The membership store has not answered for {time.GetElapsedTime(outage.Since).TotalSeconds:0} s; "
                + $"the silo serves on with the membership it knows. {outage.Reason}")
            : HealthCheckResult.Healthy("The membership store answers."));
}
