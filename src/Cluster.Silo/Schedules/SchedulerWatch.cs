using Cluster.Schedules;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Schedules;

/// <summary>Keeps the scheduler active while there are schedules. Every silo does this, because any of them may be the last.</summary>
internal sealed partial class SchedulerWatch(
    IServiceProvider services, IGrainFactory grains, BackgroundClock clock, TimeProvider time, IFatalErrorHandler fatal,
    ILogger<SchedulerWatch> logger) : SiloLoop(fatal)
{
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<ScheduleStore>();
        services.AddSingleton<ScheduledWork>();
        services.AddLifecycleParticipant<SchedulerWatch>();
        services.AddLifecycleParticipant<ScheduleMetrics>();
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        for (var ranAt = 0L; ;)
        {
            await clock.NextTick(Schedule.Scheduler.Interval).WaitAsync(stopping);
            if (!clock.IsDue(Schedule.Scheduler, ranAt))
                continue;
            ranAt = time.GetTimestamp();
            try
            {
                if (await services.GetRequiredService<ScheduleStore>().ListNamesAsync(stopping) is [_, ..])
                    await grains.GetGrain<ISchedulerGrain>(0).WakeAsync().WaitAsync(stopping);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                // The health checks report a lost quorum or silo.
                LogFailed(logger, failure);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "The scheduler could not be reached; trying again.")]
    private static partial void LogFailed(ILogger logger, Exception exception);
}
