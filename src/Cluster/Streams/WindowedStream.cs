using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A stream in windows of time. A window yields its results once, when the stream's time has passed its end.</summary>
public sealed class WindowedStream<T>
{
    private readonly Node<T> _events;
    private readonly WindowSettings _settings;

    internal WindowedStream(Node<T> events, WindowSettings settings)
    {
        _events = events;
        _settings = settings;
    }

    private WindowNode<T> Node => new(new NodeParts([_events], [], _settings.Write()));

    /// <summary>The events of a window with equal keys together.</summary>
    public WindowGroupedStream<TKey, T> GroupBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return new(Node, keySelector);
    }

    /// <summary>Each different event of a window with how often it came.</summary>
    public EventStream<KeyValuePair<T, long>> CountByKey() => new(new CountByKeyNode<T>(new NodeParts([Node], [])));

    /// <summary>Each different event of a window once, with its earliest time. Those of a session get the time of its end.</summary>
    public EventStream<T> Distinct() => new(new WindowDistinctNode<T>(new NodeParts([Node], [])));

    /// <summary>What a function makes of each pair of events with equal keys that are in the same window. Both streams need the same windows; sessions cannot be joined.</summary>
    public EventStream<TResult> Join<TOther, TKey, TResult>(
        WindowedStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, Func<T, TOther, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(otherKeySelector);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return other._settings != _settings || _settings.IsSession
            ? throw new ArgumentException("Streams are joined within the same tumbling or sliding windows. Give both streams the same ones.", nameof(other))
            : new(new JoinNode<T, TOther, TKey, TResult>(new NodeParts([Node, other.Node], [keySelector, otherKeySelector, resultSelector])));
    }

    /// <summary>The events that came too late for all their windows. They are counted in any case, and kept only where this goes.</summary>
    public EventStream<T> Late() => new(new WindowNode<T>(new NodeParts([_events], [], (_settings with { IsLate = true }).Write())));
}

/// <summary>The groups of a window.</summary>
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
    /// One result for each group of each window: <c>g =&gt; new { g.Key, g.Start, Clicks = g.Count() }</c>. The function is also called for single events, so it should do no more
    /// than that.
    /// </summary>
    public EventStream<TResult> Select<TResult>(Func<WindowGroup<TKey, T>, TResult> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        return new(new WindowGroupNode<TKey, T, TResult>(new NodeParts([_events], [_keySelector, selector])));
    }
}
