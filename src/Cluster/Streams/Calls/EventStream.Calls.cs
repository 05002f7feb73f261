using System.Text.Json;
using Cluster.Learning.Protocol;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

public sealed partial class EventStream<T>
{
    /// <summary>
    /// Projects each event with an asynchronous function, such as a call to a grain or a web service. The results keep the order, the event
    /// times and the windows of their events.
    /// <para>
    /// Each result counts exactly once, but the function runs at least once for each event, so its side effects must be idempotent. After
    /// a timeout or a transient failure, the stream repeats the call until it succeeds. Any other exception makes the event a bad event.
    /// </para>
    /// </summary>
    /// <param name="selector">Returns the result for an event. It is called concurrently.</param>
    /// <param name="concurrency">The maximum number of calls in progress on each silo, from 1 to 10,000.</param>
    /// <param name="timeout">How long the stream waits for one attempt, from 1 ms to one hour. The default is 30 seconds.</param>
    public EventStream<TResult> SelectAsync<TResult>(
        Func<T, StreamCall, Task<TResult>> selector, int concurrency = 16, TimeSpan? timeout = null) =>
        SelectByCalls<TResult>(selector, concurrency, timeout);

    /// <inheritdoc cref="SelectAsync{TResult}(Func{T, StreamCall, Task{TResult}}, int, TimeSpan?)"/>
    public EventStream<TResult> SelectAsync<TResult>(Func<T, Task<TResult>> selector, int concurrency = 16, TimeSpan? timeout = null) =>
        SelectByCalls<TResult>(selector, concurrency, timeout);

    /// <summary>
    /// Makes a prediction for each event with the version of a published model that is being served at that moment. The results keep the
    /// order, the event times and the windows of their events.
    /// <para>
    /// Each of the model's columns needs a property of the same name, ignoring case and underscores. Other properties are not used.
    /// <c>StartAsync</c> rejects the stream if the model or a property is missing.
    /// </para>
    /// </summary>
    /// <param name="model">The name of the model.</param>
    public EventStream<Predicted<T>> Predict(string model)
    {
        ModelNames.ThrowIfInvalid(model);
        return new(new PredictNode<T, T>(Parts() with { Settings = model }));
    }

    /// <summary>Makes a prediction for a row that is computed from each event. See <see cref="Predict(string)"/>.</summary>
    /// <param name="model">The name of the model.</param>
    /// <param name="row">Returns an object with the model's columns or, for a model from another tool, an array of its inputs.</param>
    public EventStream<Predicted<T>> Predict<TRow>(string model, Func<T, TRow> row)
    {
        ModelNames.ThrowIfInvalid(model);
        return new(new PredictNode<T, TRow>(Parts(row) with { Settings = model }));
    }

    private EventStream<TResult> SelectByCalls<TResult>(Delegate selector, int concurrency, TimeSpan? timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(concurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(concurrency, 10_000);
        var limits = timeout is { TotalMilliseconds: < 1 } or { TotalHours: > 1 }
            ? throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "Use a timeout from 1 ms to one hour.")
            : new CallLimits(concurrency, Batch: 1, timeout ?? TimeSpan.FromSeconds(30));
        return new(new SelectAsyncNode<T, TResult>(Parts(selector) with { Settings = JsonSerializer.Serialize(limits) }));
    }
}
