using Cluster.Sagas;

namespace Cluster.Dashboard.Live;

/// <summary>Reads which sagas can be started.</summary>
internal sealed class SagaWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<SagaWatch> logger)
    : PollingWatch<IReadOnlyList<SagaKind>>(cluster, live.Sagas, keptReadings: 0, time, logger)
{
    protected override async Task<IReadOnlyList<SagaKind>> ReadAsync(ClusterClient client, CancellationToken cancellationToken) =>
        await client.Sagas.ListKindsAsync(cancellationToken);
}
