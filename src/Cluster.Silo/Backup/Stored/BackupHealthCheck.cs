using Cluster.Silo.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Silo.Backup;

/// <summary>Reports degraded while the automatic backups fail, are overdue or lack a table.</summary>
internal sealed class BackupHealthCheck(StorageStatus status, TimeProvider time) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(status.Backup?.FindProblem(time.GetUtcNow()) is { } problem
            ? HealthCheckResult.Degraded(problem)
            : HealthCheckResult.Healthy());
}
