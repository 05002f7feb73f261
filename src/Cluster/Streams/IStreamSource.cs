namespace Cluster.Streams;

/// <summary>Where events come from: something that can be read again from a position.</summary>
internal interface IStreamSource<T>
{
    /// <summary>Whether any producer may write to any part, so that the silence of one part means nothing.</summary>
    bool HasSharedProducers => false;

    /// <summary>
    /// The parts that silos can read apart from each other: files, partitions, ranges of a table. Asked again from time to time, since
    /// parts may appear.
    /// </summary>
    ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken);

    /// <summary>Whether the source is a path that matches no file, not even an empty one.</summary>
    ValueTask<bool> IsMissingAsync(CancellationToken cancellationToken) => new(false);

    /// <summary>Opens a part behind a position that <see cref="IStreamReader{T}.Position"/> gave, or at its beginning.</summary>
    ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken);
}

/// <summary>Reads one part of a source.</summary>
internal interface IStreamReader<T> : IAsyncDisposable
{
    /// <summary>
    /// Stands behind the last event that <see cref="ReadAsync"/> gave. From here, another reader gives the events that follow.
    /// </summary>
    string Position { get; }

    /// <summary>Completes when there may be new events. Null when the reader cannot tell, and is polled.</summary>
    Task? Arrival => null;

    /// <summary>
    /// Why the last read could not give events that exist or may exist, such as an open transaction or a broker that does not answer.
    /// Null otherwise. A part that waits is not idle: it holds event time.
    /// </summary>
    string? Waiting => null;

    /// <summary>
    /// The unreadable event that the last read stopped at, or null. That read gave the events before it, and <see cref="Position"/> is
    /// before it. The caller then calls <see cref="PassBad"/> or disposes of the reader. The same event always has the same place and text.
    /// </summary>
    DeadLetter? Bad => null;

    /// <summary>Whether only <c>cluster streams skip</c> may pass <see cref="Bad"/>, even if the stream has a dead-letter sink.</summary>
    bool NeedsSkip => false;

    /// <summary>Whether the part has yet to give its first content, although a read finds nothing. A table join waits for it.</summary>
    bool IsLoading => false;

    /// <summary>Whether the part's producer is known to write elsewhere now, as after a log was rotated.</summary>
    bool HasEnded => false;

    /// <summary>What people call the part, if its name does not tell.</summary>
    string? Title => null;

    /// <summary>
    /// Returns how long ago the source was last known to have no events beyond <see cref="Position"/>. That is zero if each read asks
    /// the source. Called after a read that reached the end, if the part can become idle. The reader may then ask its source again.
    /// </summary>
    TimeSpan CheckStaleness() => TimeSpan.Zero;

    /// <summary>Moves <see cref="Position"/> past <see cref="Bad"/>.</summary>
    void PassBad() => throw new InvalidOperationException("This reader has no bad events.");

    /// <summary>Reports that an epoch with this position has been committed. Called on any thread, even during a read.</summary>
    void Commit(string position)
    {
    }

    /// <summary>Names the place of an event of the last read, by its index among those that the read added. Null if unknown.</summary>
    string? PlaceOf(int index) => null;

    /// <summary>
    /// Adds the events that are there now, at most <paramref name="limit"/>, and does not wait for more. False when the part has been read
    /// to its present end. A source of changes exceeds the limit to keep changes in one epoch.
    /// </summary>
    ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken);
}
