namespace Cluster.Streams;

/// <summary>A source of events that can be replayed from a position.</summary>
internal interface IStreamSource<T>
{
    /// <summary>Whether any producer may write to any part, so that the silence of one part means nothing.</summary>
    bool HasSharedProducers => false;

    /// <summary>
    /// Lists the parts that silos can read independently: files, partitions or ranges of a table. Called periodically, because new parts
    /// may appear.
    /// </summary>
    ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken);

    /// <summary>Returns the new parts that must wait, because they may repeat the events of other parts.</summary>
    /// <param name="parts">The parts without a position.</param>
    /// <param name="positions">The committed positions of the others.</param>
    /// <param name="cancellationToken">Stops the search.</param>
    IEnumerable<string> FindWithheld(
        IEnumerable<string> parts, IEnumerable<(string Part, string Position)> positions, CancellationToken cancellationToken) => [];

    /// <summary>Whether the source is a path that matches no file, not even an empty one.</summary>
    ValueTask<bool> IsMissingAsync(CancellationToken cancellationToken) => new(false);

    /// <summary>Describes a position within a database's snapshot or transaction. Null if results may be shown at the position.</summary>
    string? ProgressAt(string? position) => null;

    /// <summary>Opens a part at a <see cref="IStreamReader{T}.Position"/>, or at its beginning if the position is null.</summary>
    ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken);

    /// <summary>Opens a part at a position and the <see cref="IStreamReader{T}.Origin"/> that was stored with it.</summary>
    ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, string? origin, CancellationToken cancellationToken) =>
        OpenAsync(part, position, cancellationToken);
}

/// <summary>Reads one part of a source.</summary>
internal interface IStreamReader<T> : IAsyncDisposable
{
    /// <summary>The position after the last event that <see cref="ReadAsync"/> returned. Another reader can resume from it.</summary>
    string Position { get; }

    /// <summary>Identifies the log that <see cref="Position"/> is in, or null. It is stored beside the position.</summary>
    string? Origin => null;

    /// <summary>Completes when there may be new events. Null if the reader must be polled.</summary>
    Task? Arrival => null;

    /// <summary>
    /// The reason why the last read could not return events that may exist, such as an open transaction or an unresponsive broker.
    /// Otherwise null. A waiting part is not idle, so it holds back event time.
    /// </summary>
    string? Waiting => null;

    /// <summary>Whether <see cref="Waiting"/> is a fault that lasts until a person acts.</summary>
    bool IsBlocked => false;

    /// <summary>
    /// The unreadable event that the last read stopped at, or null. That read gave the events before it, and <see cref="Position"/> is
    /// before it. The caller then calls <see cref="PassBad"/> or disposes of the reader. The same event always has the same place and text.
    /// </summary>
    DeadLetter? Bad => null;

    /// <summary>Whether only <c>cluster streams skip</c> may pass <see cref="Bad"/>, even if the stream has a dead-letter sink.</summary>
    bool NeedsSkip => false;

    /// <summary>Whether the part's initial content is still missing, even if a read finds nothing. A table join waits for it.</summary>
    bool IsLoading => false;

    /// <summary>Whether the part's producer is known to write elsewhere now, as after a log was rotated.</summary>
    bool HasEnded => false;

    /// <summary>The part's display name, or null to use its name.</summary>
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
    /// Adds up to <paramref name="limit"/> available events, without waiting for more. Returns false if the reader has caught up. A change
    /// source may exceed the limit to keep related changes in one epoch.
    /// </summary>
    ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken);
}
