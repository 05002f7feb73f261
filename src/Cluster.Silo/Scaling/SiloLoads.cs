using Cluster.Silo.Compute;
using Cluster.Silo.Membership;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime;
using Orleans.Services;

namespace Cluster.Silo.Scaling;

/// <summary>A per-silo service that measures the silo's load.</summary>
[Alias("Cluster.Silo.Scaling.ISiloLoads")]
internal interface ISiloLoads : IGrainService
{
    [Alias("MeasureAsync")]
    Task<SiloLoad> MeasureAsync();
}

[Reentrant]
internal sealed class SiloLoads(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, ProcessorUse processor, WorkerSet workers, HealthCheckService health,
    TimeProvider time)
    : GrainService(id, silo, loggers), ISiloLoads
{
    private Task _step = Task.CompletedTask;
    private long _queuedAt;
    private TimeSpan _waited;

    public async Task<SiloLoad> MeasureAsync()
    {
        var report = await health.CheckHealthAsync(check => !check.Tags.Contains("advisory"));
        return new SiloLoad(
            processor.Percent,
            100d * Environment.WorkingSet / GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
            MeasureWait(),
            report.Status == HealthStatus.Healthy);
    }

    /// <summary>Measures the queueing delay of job tasks by queueing a no-op after them.</summary>
    private TimeSpan MeasureWait()
    {
        if (!_step.IsCompleted)
            return time.GetElapsedTime(_queuedAt);

        var waited = _waited;
        _queuedAt = time.GetTimestamp();
        _waited = TimeSpan.Zero;
        _step = workers.RunAsync(() => _waited = time.GetElapsedTime(_queuedAt), CancellationToken.None);
        return waited;
    }
}
