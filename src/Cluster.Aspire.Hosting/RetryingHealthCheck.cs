using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireHosting;

/// <summary>
/// Retries a failing check for up to 10 s. Aspire backs off one second longer after each failure, so it would detect an 11 s startup only
/// after 15 s, which delays the silo's dependents.
/// </summary>
internal sealed class RetryingHealthCheck(IHealthCheck check) : IHealthCheck
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(10);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var result = await check.CheckHealthAsync(context, cancellationToken);
            if (result.Status != HealthStatus.Unhealthy || TimeProvider.System.GetElapsedTime(began) > RetryTimeout)
                return result;

            await Task.Delay(Pause, cancellationToken);
        }
    }
}

internal static class RetryingHealthCheckExtensions
{
    /// <summary>Adds retries to the health checks of the cluster's resources, including those added later.</summary>
    public static IServiceCollection AddRetryingHealthChecks(this IServiceCollection services, IEnumerable<IResource> resources) =>
        services.PostConfigure<HealthCheckServiceOptions>(options =>
        {
            var own = resources.Where(resource => resource is ClusterResource || resource.HasAnnotationOfType<ShownAnnotation>())
                .SelectMany(resource => resource.Annotations.OfType<HealthCheckAnnotation>(), (_, check) => check.Key)
                .ToHashSet(StringComparer.Ordinal);
            foreach (var registration in options.Registrations.Where(registration => own.Contains(registration.Name)))
            {
                var create = registration.Factory;
                registration.Factory = provider => new RetryingHealthCheck(create(provider));
            }
        });
}
