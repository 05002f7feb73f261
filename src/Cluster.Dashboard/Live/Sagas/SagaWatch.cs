namespace Cluster.Dashboard.Live;

/// <summary>Reads which sagas can be started.</summary>
internal sealed class SagaWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<SagaWatch> logger)
    : PollingWatch<SagaPicture>(cluster, live.Sagas, keptReadings: 0, time, logger)
{
    protected override async Task<SagaPicture> ReadAsync(ClusterClient client, CancellationToken cancellationToken) =>
        new(await client.Sagas.ListKindsAsync(cancellationToken));
}
