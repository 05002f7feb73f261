using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

public sealed partial class EventStream<T>
{
    /// <summary>Partitions the events by key, so that a function can keep state and timers for each key.</summary>
    public KeyedStream<TKey, T> KeyBy<TKey>(Func<T, TKey> keySelector) => new(Parts(keySelector));

    /// <summary>Keeps the first event of each ID. Repeats are dropped and counted as filtered.</summary>
    /// <param name="idSelector">Returns the ID of an event.</param>
    /// <param name="within">
    /// How long after its first event an ID is remembered: in event time after <c>WithTime</c>, and otherwise by the silo's clock.
    /// </param>
    public EventStream<T> DistinctBy<TId>(Func<T, TId> idSelector, TimeSpan within) =>
        new(new FirstByKeyNode<TId, T>(KeyBy(idSelector).ExpireAfter(within).Parts));
}

/// <summary>A stream that is partitioned by key.</summary>
public sealed class KeyedStream<TKey, T>
{
    internal KeyedStream(NodeParts parts) => Parts = parts;

    internal NodeParts Parts { get; }

    /// <summary>Deletes the state of a key that has had no event for some time. A key does not expire while it has a timer.</summary>
    /// <param name="idle">At most 100 years: in event time after <c>WithTime</c>, and otherwise by the silo's clock.</param>
    public KeyedStream<TKey, T> ExpireAfter(TimeSpan idle) => idle is { Ticks: > 0, TotalDays: <= 36_525 }
        ? new(Parts with { Settings = KeyExpiry.Write(idle) })
        : throw new ArgumentOutOfRangeException(nameof(idle), idle, "A key expires after a positive time of at most 100 years.");

    /// <summary>
    /// Calls a function for each event, with the state of its key. After <c>WithTime</c>, events and timers come in the order of event
    /// time, once the watermark reaches them. Otherwise events come as they are read.
    /// </summary>
    /// <typeparam name="TState">
    /// The state of a key. A new key gets an empty instance: one made by the shortest constructor, with default arguments.
    /// </typeparam>
    /// <typeparam name="TResult">The type of the emitted results.</typeparam>
    /// <param name="onEvent">Handles an event. It is called again after a silo fails, so it should have no other side effects.</param>
    /// <param name="onTimer">Handles a timer. It is required if a timer is set.</param>
    public EventStream<TResult> Process<TState, TResult>(
        Action<T, KeyContext<TKey, TState, TResult>> onEvent, Action<KeyContext<TKey, TState, TResult>>? onTimer = null)
        where TState : notnull
    {
        ArgumentNullException.ThrowIfNull(onEvent);
        Delegate[] handlers = onTimer is null ? [onEvent] : [onEvent, onTimer];
        var node = new ProcessNode<TKey, T, TState, TResult>(Parts with { Functions = [.. Parts.Functions, .. handlers] });
        node.CheckTimers();
        return handlers.Any(handler => handler.Method.IsDefined(typeof(AsyncStateMachineAttribute)))
            ? throw new ArgumentException("The functions of Process cannot be async. Use SelectAsync before or after it.", nameof(onEvent))
            : new(node);
    }

    /// <summary>Returns the events that are too far out of order for <see cref="Process"/> and <c>DistinctBy</c>.</summary>
    public EventStream<T> Late() => EventTime.IsKnown(Parts.Inputs[0])
        ? new(new LateNode<T>(new NodeParts(Parts.Inputs, [])))
        : throw new InvalidOperationException("Only events with a time can be late. Call WithTime first.");
}
