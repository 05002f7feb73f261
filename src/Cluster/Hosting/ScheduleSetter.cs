using Cluster.Schedules;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

/// <summary>Sets a schedule that the host has registered. It does not hold up the start, because a silo may wait for others.</summary>
internal sealed class ScheduleSetter(ScheduleDefinition schedule, ClusterClient cluster, TimeProvider time, ILogger<ScheduleSetter> logger)
    : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new Retry(time, failure => failure is not (ArgumentException or AccessDeniedException))
        {
            OnRetry = failure => logger.ScheduleNotSet(schedule.Name, failure.Message),
        }.Every(RetryDelay).RunAsync(() => cluster.Schedules.SetAsync(schedule, stoppingToken), stoppingToken);
}
