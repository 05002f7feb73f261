using System.Text.Json;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A handle to a stream. The handle holds no resources; the stream lives in the cluster.</summary>
public sealed class StreamJob
{
    private const int MaxPushedBytes = 16 << 20;
    private readonly IGrainFactory _grains;

    internal StreamJob(IGrainFactory grains, string name)
    {
        _grains = grains;
        Name = name;
    }

    /// <summary>Gets the stream's name.</summary>
    public string Name { get; }

    private IStreamGrain Grain => _grains.GetGrain<IStreamGrain>(Name);

    private string? Seen { get; init; }

    /// <summary>
    /// Returns a handle that stops, rewinds or forgets the stream, or skips an event, only in the state that you saw, and otherwise throws
    /// <see cref="StateChangedException"/>.
    /// </summary>
    /// <param name="eTag">The <see cref="StreamStatus.ETag"/> that you saw, or null for any state.</param>
    public StreamJob IfMatch(string? eTag) => new(_grains, Name) { Seen = eTag };

    /// <summary>Gets the stream's current status.</summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    public async Task<StreamStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        await Grain.GetStatusAsync(cancellationToken).ConfigureAwait(false) ?? throw NotFound();

    /// <summary>
    /// Pushes events to the stream's <see cref="PushedEvents{T}"/> source. The task completes when the events are on the disks of two
    /// silos. A stopped stream reads them when it restarts.
    /// </summary>
    /// <param name="events">The events. As JSON, they may be up to 1 MiB each and 16 MiB in total.</param>
    /// <param name="input">The name of the input. Required if the stream has several.</param>
    /// <param name="cancellationToken">Cancels the wait. The events may still be counted.</param>
    /// <exception cref="ArgumentException">
    /// An event does not match the input's type, is too large or is changed by its constructor, or the input does not exist. No event was
    /// accepted.
    /// </exception>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    /// <exception cref="OutcomeUnknownException">
    /// The silo did not respond. Some or all events may have been accepted, and are counted twice if you push them again.
    /// </exception>
    public async Task PushAsync<T>(IEnumerable<T> events, string? input = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamJob));
        ArgumentNullException.ThrowIfNull(events);
        var (contents, bytes) = (new List<byte[]>(), 0L);
        foreach (var item in events)
        {
            JsonCopy<T>.ThrowIfChanged(item);
            contents.Add(JsonSerializer.SerializeToUtf8Bytes(item, EventJson.Shared));
            if ((bytes += contents[^1].Length) > MaxPushedBytes)
            {
                throw new ArgumentException(
                    $"The events have more than {MaxPushedBytes >> 20} MiB. Push them in several calls.", nameof(events));
            }
        }

        if (!await _grains.GetGrain<IStreamAccessGrain>(0).PushAsync(Name, input, [.. contents], cancellationToken).ConfigureAwait(false))
            throw NotFound();
    }

    /// <summary>
    /// Stops the stream after publishing the results of everything it has already read. A restart resumes from that point. A stream that is
    /// waiting for a source or sink stops immediately, and publishes the remaining results when it restarts.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamJob));

        // Only the first call decides. The others wait for the stop.
        for (var seen = Seen; !await Grain.StopAsync(seen, cancellationToken).ConfigureAwait(false); seen = null)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sets aside the event that is blocking the stream, and returns it. A failed stream resumes; a stopped stream stays stopped.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    /// <exception cref="InvalidOperationException">No event is blocking the stream.</exception>
    /// <exception cref="OutcomeUnknownException">The silo did not respond. Check the status before you skip again.</exception>
    public async Task<DeadLetter> SkipAsync(CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamJob));
        await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        return await Grain.SkipAsync(Seen, cancellationToken).ConfigureAwait(false)
            ?? throw new InvalidOperationException($"No event blocks the stream {Name}, so there is nothing to skip.");
    }

    /// <summary>
    /// Moves event time back after an event with a wrong date has advanced it too far. No event is reread. A closed window reopens for new
    /// events, and emits a second result that covers only those events.
    /// </summary>
    /// <param name="time">The new event time. Windows that end after it accept events again.</param>
    /// <param name="cancellationToken">Cancels the wait. Event time may still be moved back.</param>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    public async Task RewindAsync(DateTimeOffset time, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamJob));
        if (!await Grain.RewindAsync(time.UtcTicks, Seen, cancellationToken).ConfigureAwait(false))
            throw NotFound();
    }

    /// <summary>
    /// Deletes a stream that is not running, along with its state and source positions. The name can then be reused by a new stream, which
    /// starts from scratch. Published results are kept.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    /// <exception cref="InvalidOperationException">The stream is running.</exception>
    public async Task ForgetAsync(CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamJob));
        if ((await GetStatusAsync(cancellationToken).ConfigureAwait(false)).State == StreamState.Running)
            throw new InvalidOperationException($"The stream {Name} is running. Stop it first.");

        await Grain.ForgetAsync(Seen, cancellationToken).ConfigureAwait(false);
        await _grains.GetGrain<IStreamIndexGrain>(0).RemoveAsync(Name, cancellationToken).ConfigureAwait(false);
    }

    internal StreamNotFoundException NotFound() => new($"The cluster has no stream {Name}.");
}

/// <summary>Thrown when the cluster has no stream or view with the given name.</summary>
public sealed class StreamNotFoundException : ClusterException
{
    internal StreamNotFoundException(string message)
        : base(message)
    {
    }
}
