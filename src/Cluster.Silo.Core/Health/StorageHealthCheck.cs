using Cluster.Silo.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Silo.Health;

/// <summary>
/// Checks that every grain storage database responds. An outage leaves the silo degraded but ready, because registers and transactions keep
/// working, and all silos lose the database at the same time.
/// </summary>
internal sealed class StorageHealthCheck(IEnumerable<GrainDatabase> databases, TimeProvider time) : IHealthCheck
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(2);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var reached = new List<string>();
        foreach (var database in databases)
        {
            try
            {
                await database.PingAsync(cancellationToken).WaitAsync(PingTimeout, time, cancellationToken);
                reached.Add($"{database.Name} ({database.Kind})");
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                return HealthCheckResult.Degraded(
                    $"Grain storage '{database.Name}' ({database.Kind}) does not answer: {failure.Message}", failure);
            }
        }

        return HealthCheckResult.Healthy(
            reached.Count == 0 ? "Grain storage is provided by the host." : $"{string.Join(", ", reached)} answers.");
    }
}
