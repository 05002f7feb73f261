using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A stream that is divided into time windows. A window emits its results once, when the watermark passes its end.</summary>
public sealed partial class WindowedStream<T>
{
    private readonly Node<T> _events;
    private readonly WindowSettings _settings;

    internal WindowedStream(Node<T> events, WindowSettings settings)
    {
        _events = events;
        _settings = settings;
    }

    private WindowNode<T> Node => new(new NodeParts([_events], [], _settings.Write()));

    /// <summary>Groups the events of each window by key.</summary>
    public WindowGroupedStream<TKey, T> GroupBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return new(Node, keySelector);
    }

    /// <summary>Counts the occurrences of each distinct event in each window.</summary>
    public EventStream<KeyValuePair<T, long>> CountByKey() => new(new CountByKeyNode<T>(new NodeParts([Node], [])));

    /// <summary>
    /// Returns the distinct events of each window. Each keeps its earliest event time, except in a session, where it gets the session's end
    /// time.
    /// </summary>
    public EventStream<T> Distinct() => new(new WindowDistinctNode<T>(new NodeParts([Node], [])));

    /// <summary>
    /// Joins events that have equal keys and fall in the same window, and projects each pair. Both streams must use the same windows.
    /// Session windows cannot be joined.
    /// </summary>
    public EventStream<TResult> Join<TOther, TKey, TResult>(
        WindowedStream<TOther> other,
        Func<T, TKey> keySelector,
        Func<TOther, TKey> otherKeySelector,
        Func<T, TOther, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(otherKeySelector);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return other._settings != _settings || _settings.IsSession
            ? throw new ArgumentException(
                "Streams are joined within the same tumbling or sliding windows. Give both streams the same ones.", nameof(other))
            : new(
                new JoinNode<T, TOther, TKey, TResult>(new NodeParts([Node, other.Node], [keySelector, otherKeySelector, resultSelector])));
    }

    /// <summary>
    /// Returns the events that arrived too late for all their windows. Late events are always counted, but are kept only if you send this
    /// stream to an output.
    /// </summary>
    public EventStream<T> Late() => new(new WindowNode<T>(new NodeParts([_events], [], (_settings with { IsLate = true }).Write())));
}

/// <summary>A windowed stream that is grouped by key.</summary>
public sealed class WindowGroupedStream<TKey, T>
{
    private readonly Node<T> _events;
    private readonly Func<T, TKey> _keySelector;

    internal WindowGroupedStream(Node<T> events, Func<T, TKey> keySelector)
    {
        _events = events;
        _keySelector = keySelector;
    }

    /// <summary>
    /// Projects each group of each window to one result: <c>g =&gt; new { g.Key, g.Start, Clicks = g.Count() }</c>. The selector is also
    /// called for individual events, so it should have no side effects.
    /// </summary>
    public EventStream<TResult> Select<TResult>(Func<WindowGroup<TKey, T>, TResult> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        GroupCalls.ThrowIfPicks(selector);
        return new(new WindowGroupNode<TKey, T, TResult>(new NodeParts([_events], [_keySelector, selector])));
    }
}
