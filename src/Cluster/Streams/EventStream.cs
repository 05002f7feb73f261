using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Sql;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>
/// Events that keep coming, worked on by all silos. Operators have LINQ's names, as those of <see cref="Dataset{T}"/>, and do nothing by themselves.
/// <para>
/// Functions run on the silos. They may use local variables whose values can be sent (primitives, text, dates, Guid, enums, records, and arrays, lists, sets and
/// dictionaries of these), as they are when the stream starts.
/// </para>
/// </summary>
public sealed class EventStream<T>
{
    internal EventStream(Node<T> node) => Node = node;

    internal Node<T> Node { get; }

    /// <summary>What a function makes of each event.</summary>
    public EventStream<TResult> Select<TResult>(Func<T, TResult> selector) => new(new SelectNode<T, TResult>(Parts(selector)));

    /// <summary>All that a function makes of each event.</summary>
    public EventStream<TResult> SelectMany<TResult>(Func<T, IEnumerable<TResult>> selector) => new(new SelectManyNode<T, TResult>(Parts(selector)));

    /// <summary>The events that a condition holds for.</summary>
    public EventStream<T> Where(Func<T, bool> predicate) => new(new WhereNode<T>(Parts(predicate)));

    /// <summary>The events of both streams.</summary>
    public EventStream<T> Concat(EventStream<T> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return new(new ConcatNode<T>(new NodeParts([Node, other.Node], [])));
    }

    /// <summary>
    /// Says when events happened, with the <see cref="Idleness"/> after <paramref name="lateness"/> or a second. A producer that pauses for
    /// longer makes its events late, so prefer the form with a rule for idleness. An event that jumps a year into the future is set aside.
    /// </summary>
    /// <param name="selector">The time of an event.</param>
    /// <param name="lateness">How much later than others an event may come and still be counted. None by default.</param>
    public EventStream<T> WithTime(Func<T, DateTime> selector, TimeSpan lateness = default) => Timed(selector, new(lateness.Ticks));

    /// <inheritdoc cref="WithTime(Func{T, DateTime}, TimeSpan)"/>
    public EventStream<T> WithTime(Func<T, DateTimeOffset> selector, TimeSpan lateness = default) => Timed(selector, new(lateness.Ticks));

    /// <summary>
    /// Says when events happened, which windows need. The time of an input is that of its latest event less <paramref name="lateness"/>.
    /// Of several inputs, the one that is furthest behind counts, until it is idle. Local times become UTC.
    /// </summary>
    /// <param name="selector">The time of an event.</param>
    /// <param name="lateness">How much later than others of its input an event may come and still be counted.</param>
    /// <param name="idleness">When a silent input stops holding time back.</param>
    /// <param name="ahead">An event that is further ahead of the silo's clock is set aside, and moves no time. A day by default.</param>
    public EventStream<T> WithTime(Func<T, DateTime> selector, TimeSpan lateness, Idleness idleness, TimeSpan? ahead = null) =>
        Timed(selector, Timing(lateness, idleness, ahead));

    /// <inheritdoc cref="WithTime(Func{T, DateTime}, TimeSpan, Idleness, TimeSpan?)"/>
    public EventStream<T> WithTime(Func<T, DateTimeOffset> selector, TimeSpan lateness, Idleness idleness, TimeSpan? ahead = null) =>
        Timed(selector, Timing(lateness, idleness, ahead));

    /// <summary>Windows of equal length, one after the other. Those of hours and days begin with them.</summary>
    /// <param name="size">The length of a window.</param>
    public WindowedStream<T> TumblingWindow(TimeSpan size) => SlidingWindow(size, size);

    /// <summary>Windows by the clock of a time zone: a day runs from midnight to midnight, also when it has 23 or 25 hours.</summary>
    /// <param name="size">The length of a window. Windows of up to an hour keep it when the clocks change.</param>
    /// <param name="zone">A zone that the silos know by its id. Times of events without a kind count as UTC.</param>
    public WindowedStream<T> TumblingWindow(TimeSpan size, TimeZoneInfo zone) => SlidingWindow(size, size, zone);

    /// <summary>Windows of equal length that overlap. An event belongs to all that it lies in.</summary>
    /// <param name="size">The length of a window.</param>
    /// <param name="every">The time from the start of a window to that of the next one, at most <paramref name="size"/>.</param>
    public WindowedStream<T> SlidingWindow(TimeSpan size, TimeSpan every) => Window(Sliding(size, every));

    /// <summary>Overlapping windows by the clock of a time zone. See <see cref="TumblingWindow(TimeSpan, TimeZoneInfo)"/>.</summary>
    public WindowedStream<T> SlidingWindow(TimeSpan size, TimeSpan every, TimeZoneInfo zone)
    {
        ArgumentNullException.ThrowIfNull(zone);
        return TimeZoneInfo.TryFindSystemTimeZoneById(zone.Id, out _)
            ? Window(Sliding(size, every) with { Zone = zone.Id })
            : throw new ArgumentException(
                $"The silos find a zone by its id, and '{zone.Id}' is none. Use one such as Europe/Berlin.", nameof(zone));
    }

    /// <summary>For each key the events between two silences.</summary>
    /// <param name="gap">A session ends when its key had no event for so long.</param>
    public WindowedStream<T> SessionWindow(TimeSpan gap)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(gap, TimeSpan.Zero);
        return Window(new WindowSettings(gap.Ticks, 0));
    }

    /// <summary>
    /// How often each event came. There is no end to wait for, so each epoch, a second by default, yields the counts that have changed in it.
    /// </summary>
    public EventStream<KeyValuePair<T, long>> CountByKey() => new(new CountByKeyNode<T>(Parts()));

    /// <summary>The events with equal keys together, from the beginning on.</summary>
    public GroupedStream<TKey, T> GroupBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return new(Node, keySelector);
    }

    /// <summary>Writes the events to a sink, each once. The result can be started.</summary>
    public StreamOutputs To(StreamSink<T> sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        return new([OutputOf(sink)]);
    }

    /// <summary>
    /// Shows the events as a live table, for <c>cluster.Sql</c> and <see cref="ClusterStreams.ReadViewAsync"/>. Running groups have one row each. Other events, such as the results
    /// of windows, add a row each. The result can be started.
    /// </summary>
    /// <param name="name">The table's name in SQL: letters, digits and <c>_</c>, with a letter first.</param>
    /// <param name="keep">How long added rows stay, in event time: a second to 100 years. For ever by default.</param>
    /// <param name="latest">Whether readers see events before their epoch is committed: within milliseconds, but counts go back for a moment when a silo dies.</param>
    public StreamOutputs ToView(string name, TimeSpan? keep = null, bool latest = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!SqlQuery.IsName(name))
        {
            throw new ArgumentException($"'{name}' cannot be the name of a view. Use letters, digits and '_', with a letter first.", nameof(name));
        }

        return keep is { TotalSeconds: < 1 } or { TotalDays: > 36_525 }
            ? throw new ArgumentOutOfRangeException(nameof(keep), keep, "A view keeps rows for a second to 100 years.")
            : new([ViewNode<T>.Of(Node, new ViewSettings(name, latest), keep)]);
    }

    internal Node OutputOf(StreamSink<T> sink) => OutputOf(sink, Parts());

    internal static Node OutputOf(StreamSink<T> sink, NodeParts parts) => (Node)Activator.CreateInstance(
        typeof(OutputNode<,>).MakeGenericType(typeof(T), sink.GetType()),
        parts with { Settings = JsonSerializer.Serialize(sink, sink.GetType()) })!;

    private static WindowSettings Sliding(TimeSpan size, TimeSpan every)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(every, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(size, every);
        return new WindowSettings(size.Ticks, every.Ticks);
    }

    private static TimeSettings Timing(TimeSpan lateness, Idleness idleness, TimeSpan? ahead)
    {
        ArgumentNullException.ThrowIfNull(idleness);
        ArgumentOutOfRangeException.ThrowIfLessThan(ahead ?? default, TimeSpan.Zero, nameof(ahead));
        return new TimeSettings(lateness.Ticks, idleness.Ticks, ahead?.Ticks ?? TimeSpan.TicksPerDay);
    }

    private WindowedStream<T> Window(WindowSettings settings) => EventTime.IsKnown(Node)
        ? new(Node, settings)
        : throw new InvalidOperationException("Windows need to know when events happened. Call WithTime before.");

    private EventStream<T> Timed<TTime>(Func<T, TTime> selector, TimeSettings settings)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(settings.Lateness, "lateness");
        return new(new TimeNode<T, TTime>(Parts(selector) with { Settings = settings.Write() }));
    }

    private NodeParts Parts(params Delegate[] functions)
    {
        foreach (var function in functions)
        {
            ArgumentNullException.ThrowIfNull(function);
        }

        return new NodeParts([Node], functions);
    }
}

/// <summary>A stream in groups that never end.</summary>
public sealed class GroupedStream<TKey, T>
{
    private readonly Node<T> _events;
    private readonly Func<T, TKey> _keySelector;

    internal GroupedStream(Node<T> events, Func<T, TKey> keySelector)
    {
        _events = events;
        _keySelector = keySelector;
    }

    /// <summary>
    /// What is to be known of each group: <c>g =&gt; new { g.Key, Clicks = g.Count() }</c>. Each epoch, a second by default, yields the
    /// groups that have changed in it, and takes their earlier
    /// values back from later groups and from sinks with keys. The function is
    /// also called for single events, so it should do no more than that.
    /// </summary>
    public EventStream<TResult> Select<TResult>(Func<Group<TKey, T>, TResult> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        return new(new GroupNode<TKey, T, TResult>(new NodeParts([_events], [_keySelector, selector])));
    }
}
