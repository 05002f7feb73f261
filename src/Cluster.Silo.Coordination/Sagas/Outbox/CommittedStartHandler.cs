using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Starts the sagas of committed transactions, in case the process that committed them has not.</summary>
internal sealed class CommittedStartHandler(IGrainFactory grains) : IOutboxHandler<CommittedStart>
{
    public Task HandleAsync(CommittedStart message, string key, CancellationToken cancellationToken) =>
        SagaMoves.FollowAsync(() => grains.GetGrain<ISagaGrain>(message.SagaId).StartAsync(message.Start, cancellationToken));
}
