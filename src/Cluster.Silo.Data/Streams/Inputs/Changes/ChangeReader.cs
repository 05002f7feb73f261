using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A batch of changes, or one bad event.</summary>
/// <param name="Changes">The changes.</param>
/// <param name="Position">The position after them.</param>
/// <param name="Waiting">Null if the source has caught up.</param>
/// <param name="Bad">The bad event.</param>
/// <param name="NeedsSkip">See <see cref="IStreamReader{T}.NeedsSkip"/>.</param>
internal sealed record ChangeBatch<T>(
    IReadOnlyList<RowChange<T>> Changes, string Position, string? Waiting = null, DeadLetter? Bad = null, bool NeedsSkip = false)
{
    /// <summary>The points within the batch at which an epoch may end, in order.</summary>
    public Queue<ChangeCut> Cuts { get; init; } = [];

    /// <summary>A timestamp at which the source had no changes beyond this batch. Set if the source has caught up.</summary>
    public long ConfirmedAt { get; init; }
}

/// <summary>The place after the first <paramref name="Count"/> changes of a batch. Few cuts are used, so positions are lazy.</summary>
internal readonly record struct ChangeCut(int Count, Func<string> Position);

/// <summary>The unbounded sequence of a table's changes, starting at a position.</summary>
internal interface IChangeFeed<T>
{
    /// <summary>Yields a batch about once a second or more often, even if it is empty.</summary>
    IAsyncEnumerable<ChangeBatch<T>> ReadAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="IStreamReader{T}.Commit"/>
    void Commit(string position);
}

/// <summary>Reads a feed one batch ahead, so that a read never waits. A read exceeds its limit up to the next cut.</summary>
internal sealed class ChangeReader<T>(IChangeFeed<T> feed, string title, string? position, TimeProvider time) : IStreamReader<RowChange<T>>
{
    private static readonly TimeSpan LongSilence = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _closed = new();
    private IAsyncEnumerator<ChangeBatch<T>>? _batches;
    private ChangeBatch<T> _last = new([], "", $"Opening {title}.");
    private Task<bool>? _next;
    private long _asked;
    private int _given;

    public string Position { get; private set; } = position ?? "";

    public string Title => title;

    public Task? Arrival => _next;

    public string? Waiting => _last.Waiting ?? (IsSilentSinceStart ? $"Waiting for the changes of {title}." : null);

    private bool IsSilentSinceStart => _given == 0 && time.GetElapsedTime(_asked) > LongSilence;

    public DeadLetter? Bad => _last.Bad;

    public bool NeedsSkip => _last.NeedsSkip;

    public void PassBad() => (Position, _last) = (_last.Position, _last with { Bad = null });

    public TimeSpan CheckStaleness() => time.GetElapsedTime(_last.ConfirmedAt);

    public void Commit(string position) => feed.Commit(position);

    public async ValueTask<bool> ReadAsync(ICollection<RowChange<T>> events, int limit, CancellationToken cancellationToken)
    {
        if (Bad is not null || !(_next ??= AskAsync()).IsCompleted)
            return false;

        await _next;
        _last = _batches!.Current;
        if (Bad is not null)
        {
            _next = null;
            return false;
        }

        ChangeCut cut;
        while (_last.Cuts.TryPeek(out cut) && cut.Count - _given < limit)
            _last.Cuts.Dequeue();

        for (var end = _last.Cuts.Count > 0 ? cut.Count : _last.Changes.Count; _given < end; _given++)
            events.Add(_last.Changes[_given]);

        if (_given < _last.Changes.Count)
        {
            Position = cut.Position();
            return true;
        }

        (Position, _given, _next) = (_last.Position, 0, AskAsync());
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
