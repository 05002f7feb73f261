using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireHosting;

/// <summary>
/// Repeats a check that fails, for a while. Aspire pauses for a second longer after each failed check, and so would find a silo that needs
/// eleven seconds to start after fifteen; whatever waits for the silo would lose the difference.
/// </summary>
internal sealed class PatientHealthCheck(IHealthCheck check) : IHealthCheck
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var result = await check.CheckHealthAsync(context, cancellationToken);
            if (result.Status != HealthStatus.Unhealthy || TimeProvider.System.GetElapsedTime(began) > Patience)
            {
                return result;
            }

            await Task.Delay(Pause, cancellationToken);
        }
    }
}

internal static class PatientHealthCheckExtensions
{
    /// <summary>Makes the health checks of the cluster's resources patient, those too that are added later.</summary>
    public static IServiceCollection AddPatientHealthChecks(this IServiceCollection services, IEnumerable<IResource> resources) =>
        services.PostConfigure<HealthCheckServiceOptions>(options =>
        {
            var own = resources.Where(resource => resource is ClusterResource || resource.HasAnnotationOfType<ShownAnnotation>())
                .SelectMany(resource => resource.Annotations.OfType<HealthCheckAnnotation>(), (_, check) => check.Key)
                .ToHashSet(StringComparer.Ordinal);
            foreach (var registration in options.Registrations.Where(registration => own.Contains(registration.Name)))
            {
                var create = registration.Factory;
                registration.Factory = provider => new PatientHealthCheck(create(provider));
            }
        });
}
