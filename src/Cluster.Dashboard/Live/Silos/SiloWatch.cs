namespace Cluster.Dashboard.Live;

/// <summary>Reads the silos every two seconds and records their history.</summary>
internal sealed class SiloWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<SiloWatch> logger)
    : PollingWatch<IReadOnlyList<SiloInfo>>(cluster, live.Silos, keptReadings: null, time, logger)
{
    protected override TimeSpan Pause => Period * 2;

    /// <summary>Otherwise one call to a crashed silo would keep the cluster reported as unreachable until that call fails.</summary>
    protected override bool AllowsOverlap => true;

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        live.Silos.Fail(ClusterConnection.NotYet);
        return base.ExecuteAsync(stoppingToken);
    }

    protected override async Task<IReadOnlyList<SiloInfo>> ReadAsync(ClusterClient client, CancellationToken cancellationToken) =>
        await client.Silos.ListAsync(includeDead: true, cancellationToken);

    protected override void Record(DateTimeOffset now, IReadOnlyList<SiloInfo> reading) => live.SiloHistory.Add(now, reading);
}
