using Cluster.Schedules;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

/// <summary>Sets a schedule that the host has registered. It does not hold up the start, because a silo may wait for others.</summary>
internal sealed class ScheduleSetter(ScheduleDefinition schedule, ClusterClient cluster, TimeProvider time, ILogger<ScheduleSetter> logger)
    : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await cluster.Schedules.SetAsync(schedule, stoppingToken).ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (failure is not (ArgumentException or AccessDeniedException))
            {
                stoppingToken.ThrowIfCancellationRequested();
                logger.ScheduleNotSet(schedule.Name, failure.Message);
                await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
            }
        }
    }
}
