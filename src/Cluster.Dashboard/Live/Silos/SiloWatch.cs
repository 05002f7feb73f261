namespace Cluster.Dashboard.Live;

/// <summary>Reads the silos every two seconds and records their history.</summary>
internal sealed partial class SiloWatch(
    ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<SiloWatch> logger) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>Pages report an unresponsive cluster well before the call itself would time out.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!cluster.IsOpen)
        {
            live.Silos.Fail(ClusterConnection.NotYet);
            await cluster.WaitAsync(stoppingToken);
        }

        using var timer = new PeriodicTimer(Period, time);
        do
        {
            try
            {
                var silos = await cluster.Client.Silos.ListAsync(includeDead: true, stoppingToken)
                    .WaitAsync(ResponseTimeout, time, stoppingToken);
                live.SiloHistory.Add(time.GetUtcNow(), silos);
                live.Silos.Set(silos);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                // Show any error and retry at the next tick, because the dashboard must survive a cluster outage.
                if (live.Silos.Current.Problem is null)
                {
                    LogLost(e);
                }

                live.Silos.Fail(e is TimeoutException ? $"No silo has answered within {ResponseTimeout.TotalSeconds:0} s." : e.Message);
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    [LoggerMessage(LogLevel.Warning, "The silos cannot be read; trying again every two seconds.")]
    private partial void LogLost(Exception exception);
}
