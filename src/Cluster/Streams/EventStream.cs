using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Sql;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>
/// An unbounded sequence of events that is processed by all silos. As in <see cref="Dataset{T}"/>, operators are named as in LINQ and are
/// lazy.
/// <para>
/// Functions run on the silos. They may capture local variables of these types: primitives, strings, dates, Guid, enums, records, and
/// arrays, lists, sets and dictionaries of those. The values are captured when the stream starts.
/// </para>
/// </summary>
public sealed partial class EventStream<T>
{
    internal EventStream(Node<T> node) => Node = node;

    internal Node<T> Node { get; }

    /// <summary>Projects each event into a new form.</summary>
    public EventStream<TResult> Select<TResult>(Func<T, TResult> selector) => new(new SelectNode<T, TResult>(Parts(selector)));

    /// <summary>Projects each event to a sequence and flattens the sequences.</summary>
    public EventStream<TResult> SelectMany<TResult>(Func<T, IEnumerable<TResult>> selector) =>
        new(new SelectManyNode<T, TResult>(Parts(selector)));

    /// <summary>Filters the events by a predicate.</summary>
    public EventStream<T> Where(Func<T, bool> predicate) => new(new WhereNode<T>(Parts(predicate)));

    /// <summary>
    /// Names the last stateful operator before this point, so that its state follows the name from build to build. A named
    /// <c>GroupBy</c> or <c>Process</c> keeps its state even if its key selector changes, so choose a new name when the keys get another
    /// meaning.
    /// </summary>
    /// <param name="name">Unique in the stream: 1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>.</param>
    /// <exception cref="InvalidOperationException">No single operator without a name comes before this point.</exception>
    public EventStream<T> Named(string name)
    {
        ClusterStreams.ThrowIfInvalid(name, "an operator");
        return new((Node<T>)Name(Node));

        Node Name(Node node) => node switch
        {
            { IsGathering: false, Parts.Inputs: [var input] } => node.With([Name(input)]),
            { IsGathering: true, Parts.StateName: null } =>
                (Node)Activator.CreateInstance(node.GetType(), node.Parts with { StateName = name })!,
            _ => throw new InvalidOperationException(
                $"There is no operator to name {name}. Call Named once, after an operator with state such as Process or CountByKey."),
        };
    }

    /// <summary>Merges the events of two streams.</summary>
    public EventStream<T> Concat(EventStream<T> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return new(new ConcatNode<T>(new NodeParts([Node, other.Node], [])));
    }

    /// <summary>
    /// Assigns event times, with <see cref="Idleness.Never"/>: a pause never makes an event late, and a window stays open until every input
    /// has a later event. An event that jumps a year into the future is set aside.
    /// </summary>
    /// <param name="selector">Returns the time of an event.</param>
    /// <param name="lateness">How far out of order an event may be and still be counted. The default is zero.</param>
    public EventStream<T> WithTime(Func<T, DateTime> selector, TimeSpan lateness = default) => Timed(selector, new(lateness.Ticks));

    /// <inheritdoc cref="WithTime(Func{T, DateTime}, TimeSpan)"/>
    public EventStream<T> WithTime(Func<T, DateTimeOffset> selector, TimeSpan lateness = default) => Timed(selector, new(lateness.Ticks));

    /// <summary>
    /// Assigns event times, which windows require. Each input's clock is the time of its latest event minus <paramref name="lateness"/>.
    /// The watermark is the earliest clock among the inputs that are not idle. Local times are converted to UTC.
    /// </summary>
    /// <param name="selector">Returns the time of an event.</param>
    /// <param name="lateness">How far out of order an event may be within its input and still be counted.</param>
    /// <param name="idleness">Specifies when a silent input stops holding back the watermark.</param>
    /// <param name="ahead">
    /// How far an event may be ahead of the silo's clock. An event further ahead is set aside and does not advance event time. The default
    /// is one day.
    /// </param>
    public EventStream<T> WithTime(Func<T, DateTime> selector, TimeSpan lateness, Idleness idleness, TimeSpan? ahead = null) =>
        Timed(selector, Timing(lateness, idleness, ahead));

    /// <inheritdoc cref="WithTime(Func{T, DateTime}, TimeSpan, Idleness, TimeSpan?)"/>
    public EventStream<T> WithTime(Func<T, DateTimeOffset> selector, TimeSpan lateness, Idleness idleness, TimeSpan? ahead = null) =>
        Timed(selector, Timing(lateness, idleness, ahead));

    /// <summary>
    /// Divides the events into fixed-size windows that do not overlap. Hourly and daily windows start on the hour or day, in UTC.
    /// </summary>
    /// <param name="size">The length of a window.</param>
    public WindowedStream<T> TumblingWindow(TimeSpan size) => SlidingWindow(size, size);

    /// <summary>
    /// Divides the events into non-overlapping windows that follow the clock of a time zone. A daily window runs from midnight to midnight,
    /// even on days with 23 or 25 hours.
    /// </summary>
    /// <param name="size">The length of a window. Windows of up to one hour keep their length when the clocks change.</param>
    /// <param name="zone">A time zone that the silos can find by its ID. Event times of unspecified kind are treated as UTC.</param>
    public WindowedStream<T> TumblingWindow(TimeSpan size, TimeZoneInfo zone) => SlidingWindow(size, size, zone);

    /// <summary>Assigns the events to fixed-size, overlapping windows. An event belongs to every window that contains its time.</summary>
    /// <param name="size">The length of a window.</param>
    /// <param name="every">The interval between window starts, at most <paramref name="size"/>.</param>
    public WindowedStream<T> SlidingWindow(TimeSpan size, TimeSpan every) => Window(Sliding(size, every));

    /// <summary>
    /// Assigns the events to overlapping windows that follow the clock of a time zone. See
    /// <see cref="TumblingWindow(TimeSpan, TimeZoneInfo)"/>.
    /// </summary>
    public WindowedStream<T> SlidingWindow(TimeSpan size, TimeSpan every, TimeZoneInfo zone)
    {
        ArgumentNullException.ThrowIfNull(zone);
        return WindowSettings.FindZone(zone.Id) is not null
            ? Window(Sliding(size, every) with { Zone = zone.Id })
            : throw new ArgumentException(
                $"The silos find a zone by its id, and '{zone.Id}' is not one. Use one such as Europe/Berlin.", nameof(zone));
    }

    /// <summary>Groups the events of each key into sessions that are separated by gaps of inactivity.</summary>
    /// <param name="gap">How long a key must have no events for its session to end.</param>
    public WindowedStream<T> SessionWindow(TimeSpan gap)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(gap, TimeSpan.Zero);
        return Window(new WindowSettings(gap.Ticks, 0));
    }

    /// <summary>
    /// Keeps a running count of each distinct event. Each epoch, one second by default, emits the counts that changed in it.
    /// </summary>
    public EventStream<KeyValuePair<T, long>> CountByKey() => new(new CountByKeyNode<T>(Parts()));

    /// <summary>Groups all events since the start of the stream by key.</summary>
    public GroupedStream<TKey, T> GroupBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return new(Node, keySelector);
    }

    /// <summary>
    /// Writes each event to a sink exactly once, except that a Kafka sink may repeat messages. Call <c>StartAsync</c> on the result to run
    /// the stream.
    /// </summary>
    public StreamOutputs To(StreamSink<T> sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        return new([OutputOf(sink)]);
    }

    /// <summary>
    /// Exposes the events as a live table for <c>cluster.Sql</c> and <see cref="ClusterStreams.ReadViewAsync"/>. Each running group has one
    /// row. Other events, such as window results, each add a row. Call <c>StartAsync</c> on the result to run the stream.
    /// </summary>
    /// <param name="name">The table name in SQL: letters, digits and <c>_</c>, starting with a letter.</param>
    /// <param name="keep">How long added rows are retained, in event time: 1 second to 100 years. The default is forever.</param>
    /// <param name="latest">
    /// Whether readers see events before their epoch commits. Events are then visible within milliseconds, but counts briefly roll back
    /// when a silo dies.
    /// </param>
    public StreamOutputs ToView(string name, TimeSpan? keep = null, bool latest = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!SqlQuery.IsName(name))
        {
            throw new ArgumentException(
                $"'{name}' cannot be the name of a view. Use letters, digits and '_', with a letter first.", nameof(name));
        }

        return keep is { TotalSeconds: < 1 } or { TotalDays: > 36_525 }
            ? throw new ArgumentOutOfRangeException(nameof(keep), keep, "A view keeps rows for a second to 100 years.")
            : new([ViewNode<T>.Of(Node, new ViewSettings(name, latest), keep)]);
    }

    // A plan stores one name for the sink of text files, so a stream keeps its sink when its code changes to the other.
    internal Node OutputOf(StreamSink<T> sink) =>
        OutputOf(sink is TextFileOutput file ? (StreamSink<T>)(object)new TextOutput(file.Path) : sink, Parts());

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
        : throw new InvalidOperationException("Windows need to know when events happened. Call WithTime first.");

    private EventStream<T> Timed<TTime>(Func<T, TTime> selector, TimeSettings settings)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(settings.Lateness, "lateness");
        if ((EventTime.UntimedOperatorOf(Node) ?? EventTime.OperatorOfEvents(Node)) is { } untimed)
        {
            throw new InvalidOperationException(
                $"Event time advances as the sources are read. Call WithTime before the {untimed.Title}, whose results keep that time.");
        }

        return new(new TimeNode<T, TTime>(Parts(selector) with { Settings = settings.Write() }));
    }

    private NodeParts Parts(params Delegate[] functions)
    {
        foreach (var function in functions)
            ArgumentNullException.ThrowIfNull(function);

        return new NodeParts([Node], functions);
    }
}

/// <summary>A stream that is grouped by key, without windows.</summary>
public sealed partial class GroupedStream<TKey, T>
{
    private readonly Node<T> _events;
    private readonly Func<T, TKey> _keySelector;

    internal GroupedStream(Node<T> events, Func<T, TKey> keySelector)
    {
        _events = events;
        _keySelector = keySelector;
    }

    /// <summary>
    /// Projects each group to a result: <c>g =&gt; new { g.Key, Clicks = g.Count() }</c>. Each epoch, one second by default, emits the
    /// groups that changed in it, and retracts their previous values from downstream groups and keyed sinks. The selector is also called
    /// for individual events, so it should have no side effects.
    /// </summary>
    public EventStream<TResult> Select<TResult>(Func<Group<TKey, T>, TResult> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        GroupCalls.ThrowIfPicks(selector);
        return new(new GroupNode<TKey, T, TResult>(new NodeParts([_events], [_keySelector, selector])));
    }
}
