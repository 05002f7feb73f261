namespace Cluster.Streams;

/// <summary>Where results go. An epoch that is published twice, after a silo died, stands there once.</summary>
internal interface IStreamSink<T> : IAsyncDisposable
{
    /// <summary>The newest epoch that has been published, or 0.</summary>
    ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Publishes all items of an epoch, or none. Epochs come in their order. One that was published before changes nothing.
    /// </summary>
    /// <exception cref="BadResultsException">The sink can never take some items. It may get the epoch again without them.</exception>
    ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken);
}

/// <summary>A sink in which an item replaces the one with the same key.</summary>
internal interface IKeyedSink<T> : IStreamSink<T>
{
    /// <summary>Publishes an epoch, and deletes each key of <paramref name="removed"/> that none of <paramref name="items"/> has.</summary>
    /// <inheritdoc cref="IStreamSink{T}.PublishAsync" path="/exception"/>
    ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, IReadOnlyList<T> removed, CancellationToken cancellationToken);
}

/// <summary>A sink refuses items for what they hold, so that trying again does not help.</summary>
/// <param name="refused">The reason for each, by its index among the items.</param>
internal sealed class BadResultsException(IReadOnlyDictionary<int, string> refused) : Exception(refused.Values.First())
{
    public IReadOnlyDictionary<int, string> Refused { get; } = refused;
}
