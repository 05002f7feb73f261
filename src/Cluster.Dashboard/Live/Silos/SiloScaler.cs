namespace Cluster.Dashboard.Live;

/// <summary>
/// Scales the silos with the load, through the engine that started this dashboard. <c>Cluster:Dashboard:Scaling</c> enables this and sets
/// the range, such as <c>3..6</c>.
/// </summary>
internal sealed partial class SiloScaler : BackgroundService
{
    private const string Key = "Cluster:Dashboard:Scaling";
    private const string Group = "silo";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly (int Min, int Max)? _range;
    private readonly LocalEngine _engine;
    private readonly ClusterConnection _cluster;
    private readonly TimeProvider _time;
    private readonly ILogger<SiloScaler> _logger;

    /// <exception cref="ClusterException">The range is invalid, or no AppHost started this dashboard.</exception>
    public SiloScaler(
        IConfiguration configuration, LocalEngine engine, ClusterConnection cluster, TimeProvider time, ILogger<SiloScaler> logger)
    {
        (_engine, _cluster, _time, _logger) = (engine, cluster, time, logger);
        if (configuration[Key] is not { Length: > 0 } text)
            return;

        _range = text.Split("..") is [var from, var to] && int.TryParse(from, out var min) && int.TryParse(to, out var max)
            && min >= 1 && min <= max
            ? (min, max)
            : throw new ClusterException($"{Key} is '{text}'. It must be the minimum and maximum number of silos, such as 3..6.");
        if (engine.Control is null)
        {
            throw new ClusterException(
                $"{Key} is set, but this dashboard was not started by an AppHost, which would start and stop silos. "
                + $"Unset it, and have your orchestrator follow /api/scaling.");
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_range is not var (min, max))
            return;

        await _cluster.WaitAsync(stoppingToken);
        using var timer = new PeriodicTimer(Period, _time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                var advice = await _cluster.Client.Silos.AdviseScalingAsync(stoppingToken);
                var wanted = Math.Clamp(advice.WantedSilos, min, max);
                var running = (await _engine.Control!.GetResourcesAsync(stoppingToken))
                    .Count(resource => resource.Group == Group && resource.State != ResourceState.Exited);
                if (wanted != running)
                {
                    LogScales(running, wanted, advice.Reason);
                    await _engine.Control.ScaleAsync(Group, wanted, stoppingToken);
                }
            }
            catch (Exception e) when (e is ClusterException or ControlException)
            {
                // The cluster or its engine is unreachable, which the pages already report.
                LogLeft(e.Message);
            }
        }
    }

    [LoggerMessage(LogLevel.Information, "Scaling from {Running} to {Wanted} silos. {Reason}")]
    private partial void LogScales(int running, int wanted, string reason);

    [LoggerMessage(LogLevel.Warning, "Could not scale the silos: {Reason}")]
    private partial void LogLeft(string reason);
}
