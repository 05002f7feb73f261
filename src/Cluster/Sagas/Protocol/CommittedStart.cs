using Cluster.Transactions.Running;

namespace Cluster.Sagas;

/// <summary>The outbox message that starts a saga once its transaction has committed.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.CommittedStart")]
internal sealed record CommittedStart([property: Id(0)] string SagaId, [property: Id(1)] SagaStart Start);

/// <summary>Starts a saga right after the commit, so that the caller finds it without waiting for the outbox.</summary>
internal sealed class StartAfterCommit(ISagaGrain saga, SagaStart start) : IAttemptObserver
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public void CodeEnded()
    {
    }

    public async Task AttemptEndedAsync(bool isCommitted)
    {
        if (!isCommitted)
            return;

        // The caller must learn of the commit whatever happens here. The outbox repeats the start, and logs its failures.
        using var timeout = new CancellationTokenSource(Timeout);
        Task starting = SagaMoves.FollowAsync(() => saga.StartAsync(start, timeout.Token));
        await starting.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
