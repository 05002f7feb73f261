using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo;

/// <summary>Deletes something that has expired, soon after the silo's start and then every hour. One silo would be enough.</summary>
internal abstract partial class HourlySweep(string subject, TimeProvider time, ILogger logger) : BackgroundService
{
    protected TimeProvider Time => time;

    public abstract Task SweepAsync(CancellationToken cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var pause = TimeSpan.FromMinutes(1); !stoppingToken.IsCancellationRequested; pause = TimeSpan.FromHours(1))
        {
            try
            {
                await Task.Delay(pause, time, stoppingToken);
                await SweepAsync(stoppingToken).WaitAsync(stoppingToken);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                // The silo is stopping.
            }
            catch (Exception e)
            {
                // The next sweep retries.
                LogFailed(logger, e, subject);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Subject} could not be deleted; trying again in an hour.")]
    private static partial void LogFailed(ILogger logger, Exception exception, string subject);
}
