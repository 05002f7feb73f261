using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>Changes that belong to one epoch, or one bad event.</summary>
/// <param name="Changes">The changes.</param>
/// <param name="Position">The position after them.</param>
/// <param name="Waiting">Null if the source has caught up.</param>
/// <param name="Bad">The bad event.</param>
/// <param name="NeedsSkip">See <see cref="IStreamReader{T}.NeedsSkip"/>.</param>
internal sealed record ChangeBatch<T>(
    IReadOnlyList<RowChange<T>> Changes, string Position, string? Waiting = null, DeadLetter? Bad = null, bool NeedsSkip = false);

/// <summary>The endless changes of a table, from a position on.</summary>
internal interface IChangeFeed<T>
{
    /// <summary>Yields a batch about once a second or more often, even if it is empty.</summary>
    IAsyncEnumerable<ChangeBatch<T>> ReadAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="IStreamReader{T}.Commit"/>
    void Commit(string position);
}

/// <summary>Reads a feed one batch ahead, so that a read never waits. It does not split a batch, whatever the limit.</summary>
internal sealed class ChangeReader<T>(IChangeFeed<T> feed, string title, string? position, TimeProvider time) : IStreamReader<RowChange<T>>
{
    private static readonly TimeSpan LongSilence = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _closed = new();
    private IAsyncEnumerator<ChangeBatch<T>>? _batches;
    private ChangeBatch<T> _last = new([], "", $"Opening {title}.");
    private Task<bool>? _next;
    private long _asked;

    public string Position { get; private set; } = position ?? "";

    public string Title => title;

    public Task? Arrival => _next;

    public string? Waiting => _last.Waiting ?? (time.GetElapsedTime(_asked) > LongSilence ? $"Waiting for the changes of {title}." : null);

    public DeadLetter? Bad => _last.Bad;

    public bool NeedsSkip => _last.NeedsSkip;

    public void PassBad() => (Position, _last) = (_last.Position, _last with { Bad = null });

    public void Commit(string position) => feed.Commit(position);

    public async ValueTask<bool> ReadAsync(ICollection<RowChange<T>> events, int limit, CancellationToken cancellationToken)
    {
        if (Bad is not null || !(_next ??= AskAsync()).IsCompleted)
        {
            return false;
        }

        await _next;
        (_last, _next) = (_batches!.Current, null);
        if (Bad is null)
        {
            foreach (var change in _last.Changes)
            {
                events.Add(change);
            }

            (Position, _next) = (_last.Position, AskAsync());
        }

        return _last is { Changes.Count: > 0, Waiting: not null };
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_batches?.DisposeAsync() ?? default);
        _closed.Dispose();
    }

    private Task<bool> AskAsync()
    {
        _asked = time.GetTimestamp();
        _batches ??= feed.ReadAsync(_closed.Token).GetAsyncEnumerator();
        return Task.Run(() => _batches.MoveNextAsync().AsTask());
    }
}
