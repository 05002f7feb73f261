using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

public sealed partial class EventStream<T>
{
    /// <summary>
    /// Pairs each event with the events of another stream that have the same key and are close to it in time. A pair is emitted when both
    /// events have arrived, and has the later of their times. Null keys never match. Unmatched events count as filtered.
    /// </summary>
    /// <param name="other">The other stream.</param>
    /// <param name="keySelector">Returns the key of an event of this stream.</param>
    /// <param name="otherKeySelector">Returns the key of an event of the other stream.</param>
    /// <param name="from">The earliest time of the other event, relative to this one. Inclusive, and may be negative.</param>
    /// <param name="to">The latest time of the other event, relative to this one. Inclusive, and may be negative.</param>
    /// <param name="resultSelector">Projects a pair.</param>
    /// <exception cref="InvalidOperationException">One of the streams has no event time.</exception>
    public EventStream<TResult> Join<TOther, TKey, TResult>(
        EventStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, TimeSpan from, TimeSpan to,
        Func<T, TOther, TResult> resultSelector) =>
        JoinInterval(other, keySelector, otherKeySelector, resultSelector, IntervalSettings.Of(from, to, isLeft: false));

    /// <summary>
    /// Pairs each event with the events of another stream that have the same key and are close to it in time. An event without a match is
    /// paired with the default value once the watermark has passed its interval.
    /// </summary>
    /// <param name="other">The other stream.</param>
    /// <param name="keySelector">Returns the key of an event of this stream. Null never matches.</param>
    /// <param name="otherKeySelector">Returns the key of an event of the other stream.</param>
    /// <param name="from">The earliest time of the other event, relative to this one. Inclusive, and may be negative.</param>
    /// <param name="to">The latest time of the other event, relative to this one. Inclusive, and may be negative.</param>
    /// <param name="resultSelector">Projects a pair.</param>
    /// <exception cref="InvalidOperationException">One of the streams has no event time.</exception>
    public EventStream<TResult> LeftJoin<TOther, TKey, TResult>(
        EventStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, TimeSpan from, TimeSpan to,
        Func<T, TOther?, TResult> resultSelector) =>
        JoinInterval(other, keySelector, otherKeySelector, resultSelector, IntervalSettings.Of(from, to, isLeft: true));

    /// <summary>
    /// Pairs each event with the rows that a table has for its key at the end of the event's epoch. The stream reads the table to its
    /// current end before it reads events. Null keys never match. Unmatched events count as filtered.
    /// </summary>
    public EventStream<TResult> Join<TKey, TRow, TResult>(
        StreamTable<TKey, TRow> table, Func<T, TKey?> keySelector, Func<T, TRow, TResult> resultSelector) =>
        JoinTable(table, keySelector, resultSelector, isLeft: false, isAsOf: false);

    /// <summary>
    /// Pairs each event with the rows that a table has for its key at the end of the event's epoch, or with the default value if there are
    /// none. The stream reads the table to its current end before it reads events.
    /// </summary>
    public EventStream<TResult> LeftJoin<TKey, TRow, TResult>(
        StreamTable<TKey, TRow> table, Func<T, TKey?> keySelector, Func<T, TRow?, TResult> resultSelector) =>
        JoinTable(table, keySelector, resultSelector, isLeft: true, isAsOf: false);

    /// <summary>
    /// Pairs each event with the rows that a table had for its key at the event's time, including changes at exactly that time. An event
    /// waits until the watermark of both inputs has passed it. Null keys never match. Unmatched events count as filtered.
    /// </summary>
    /// <exception cref="InvalidOperationException">The events or the table's changes have no event time.</exception>
    public EventStream<TResult> JoinAsOf<TKey, TRow, TResult>(
        StreamTable<TKey, TRow> table, Func<T, TKey?> keySelector, Func<T, TRow, TResult> resultSelector) =>
        JoinTable(table, keySelector, resultSelector, isLeft: false, isAsOf: true);

    /// <summary>Joins as <see cref="JoinAsOf"/> does, and pairs an event without a match with the default value.</summary>
    /// <exception cref="InvalidOperationException">The events or the table's changes have no event time.</exception>
    public EventStream<TResult> LeftJoinAsOf<TKey, TRow, TResult>(
        StreamTable<TKey, TRow> table, Func<T, TKey?> keySelector, Func<T, TRow?, TResult> resultSelector) =>
        JoinTable(table, keySelector, resultSelector, isLeft: true, isAsOf: true);

    private EventStream<TResult> JoinInterval<TOther, TKey, TResult>(
        EventStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, Func<T, TOther, TResult> resultSelector,
        IntervalSettings settings)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(otherKeySelector);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return EventTime.IsKnown(Node) && EventTime.IsKnown(other.Node)
            ? new(new IntervalJoinNode<T, TOther, TKey, TResult>(
                new NodeParts([Node, other.Node], [keySelector, otherKeySelector, resultSelector], JsonSerializer.Serialize(settings))))
            : throw new InvalidOperationException("An interval join needs to know when events happened. Call WithTime on both streams.");
    }

    private EventStream<TResult> JoinTable<TKey, TRow, TResult>(
        StreamTable<TKey, TRow> table, Delegate keySelector, Func<T, TRow, TResult> resultSelector, bool isLeft, bool isAsOf)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(resultSelector);
        if (isAsOf && table.Kind == TableKind.Groups)
            throw new InvalidOperationException("Running groups have no history to join as of a time. Use Join, or group in windows.");

        if (isAsOf && !(EventTime.IsKnown(Node) && EventTime.IsKnown(table.Changes)))
        {
            throw new InvalidOperationException(
                "JoinAsOf needs to know when events happened and when rows changed. Call WithTime on the events, and before AsTable.");
        }

        var isDated = isAsOf || (table.Kind == TableKind.Upserts && EventTime.IsKnown(table.Changes));
        var settings = JsonSerializer.Serialize(new TableSettings(table.Kind, isLeft, isAsOf, isDated));
        return new(new TableJoinNode<T, TRow, TKey, TResult>(
            new NodeParts([Node, table.Changes], [keySelector, resultSelector, .. table.Functions], settings)));
    }
}
