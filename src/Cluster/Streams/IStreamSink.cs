namespace Cluster.Streams;

/// <summary>A destination for results. An epoch that is republished after a crash takes effect only once.</summary>
internal interface IStreamSink<T> : IAsyncDisposable
{
    /// <summary>Whether the sink would have a result twice if the stream published it again in a later epoch.</summary>
    bool Appends => false;

    /// <summary>Whether <see cref="LastPublishedAsync"/> knows only what this instance has published.</summary>
    bool ForgetsEpochs => false;

    /// <summary>The newest epoch that has been published, or 0.</summary>
    ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken);

    /// <summary>Publishes an epoch's items atomically. Epochs arrive in order, and a duplicate has no effect.</summary>
    /// <exception cref="BadResultsException">The sink permanently rejects some items. The epoch may be retried without them.</exception>
    ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken);
}

/// <summary>A sink in which an item replaces the one with the same key.</summary>
internal interface IKeyedSink<T> : IStreamSink<T>
{
    /// <summary>Publishes an epoch, and deletes each key of <paramref name="removed"/> that none of <paramref name="items"/> has.</summary>
    /// <inheritdoc cref="IStreamSink{T}.PublishAsync" path="/exception"/>
    ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, IReadOnlyList<T> removed, CancellationToken cancellationToken);
}

/// <summary>Thrown when a sink rejects items because of their content, so that a retry cannot succeed.</summary>
/// <param name="refused">The reason for each, by its index among the items.</param>
internal sealed class BadResultsException(IReadOnlyDictionary<int, string> refused) : Exception(refused.Values.First())
{
    public IReadOnlyDictionary<int, string> Refused { get; } = refused;
}
