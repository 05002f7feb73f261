using System.Text.Json;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A handle on one stream. It holds no resources; the stream lives in the cluster.</summary>
public sealed class StreamJob
{
    private const int MostPushedBytes = 16 << 20;
    private readonly IGrainFactory _grains;

    internal StreamJob(IGrainFactory grains, string name)
    {
        _grains = grains;
        Name = name;
    }

    /// <summary>The stream's name.</summary>
    public string Name { get; }

    private IStreamGrain Grain => _grains.GetGrain<IStreamGrain>(Name);

    /// <summary>The stream as it is now.</summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    public async Task<StreamStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        await Grain.GetStatusAsync(cancellationToken).ConfigureAwait(false) ?? throw NotFound();

    /// <summary>Gives events to the stream's <see cref="PushedEvents{T}"/>, and returns when they are on the disks of two silos. A stopped stream reads them when it starts again.</summary>
    /// <param name="events">Up to 16 MiB as JSON, and 1 MiB each.</param>
    /// <param name="input">The input's name; needed when the stream has several.</param>
    /// <param name="cancellationToken">Stops the waiting; the events may count all the same.</param>
    /// <exception cref="ArgumentException">An event does not fit the input's type or is too large, or there is no such input. No event was taken.</exception>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    /// <exception cref="OutcomeUnknownException">The silo did not answer. Some or all events may count, and count twice if they are pushed again.</exception>
    public async Task PushAsync<T>(IEnumerable<T> events, string? input = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(events);
        var (contents, bytes) = (new List<byte[]>(), 0L);
        foreach (var item in events)
        {
            contents.Add(JsonSerializer.SerializeToUtf8Bytes(item, EventJson.Shared));
            if ((bytes += contents[^1].Length) > MostPushedBytes)
            {
                throw new ArgumentException($"The events have more than {MostPushedBytes >> 20} MiB. Push them in several calls.", nameof(events));
            }
        }

        if (!await _grains.GetGrain<IStreamAccessGrain>(0).PushAsync(Name, input, [.. contents], cancellationToken).ConfigureAwait(false))
        {
            throw NotFound();
        }
    }

    /// <summary>
    /// Stops the stream behind what it has read, and returns when the results are published. Starting it again goes on from there. A stream that waits for a source or a sink
    /// stops where it is, and publishes the rest when it starts again.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        while (!await Grain.StopAsync(cancellationToken).ConfigureAwait(false))
        {
            cancellationToken.ThrowIfCancellationRequested();
            await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sets the one event aside that holds the stream up, and returns it. A failed stream runs again; a stopped one stays so.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    /// <exception cref="InvalidOperationException">No event holds the stream up.</exception>
    /// <exception cref="OutcomeUnknownException">The silo did not answer. Look at the status before you skip again.</exception>
    public async Task<DeadLetter> SkipAsync(CancellationToken cancellationToken = default)
    {
        await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        return await Grain.SkipAsync(cancellationToken).ConfigureAwait(false)
            ?? throw new InvalidOperationException($"No event holds the stream {Name} up, so there is nothing to skip.");
    }

    /// <summary>
    /// Sets event time back, after an event with a wrong date has moved it too far. No event is read again. A window that had closed opens
    /// again for new events, and yields a second result with those alone.
    /// </summary>
    /// <param name="time">Windows that end after it take events again.</param>
    /// <param name="cancellationToken">Stops the waiting; time may be set back all the same.</param>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    public async Task RewindAsync(DateTimeOffset time, CancellationToken cancellationToken = default)
    {
        if (!await Grain.RewindAsync(time.UtcTicks, cancellationToken).ConfigureAwait(false))
        {
            throw NotFound();
        }
    }

    /// <summary>
    /// Deletes a stream that does not run, with its state and its positions in the sources. Another one may have its name then, and begins anew. What was published stays.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    /// <exception cref="InvalidOperationException">The stream runs.</exception>
    public async Task ForgetAsync(CancellationToken cancellationToken = default)
    {
        if ((await GetStatusAsync(cancellationToken).ConfigureAwait(false)).State == StreamState.Running)
        {
            throw new InvalidOperationException($"The stream {Name} runs. Stop it before.");
        }

        await Grain.ForgetAsync(cancellationToken).ConfigureAwait(false);
        await _grains.GetGrain<IStreamIndexGrain>(0).RemoveAsync(Name, cancellationToken).ConfigureAwait(false);
    }

    internal StreamNotFoundException NotFound() => new($"The cluster has no stream {Name}.");
}

/// <summary>The cluster has no stream of a name.</summary>
public sealed class StreamNotFoundException : ClusterException
{
    internal StreamNotFoundException(string message)
        : base(message)
    {
    }
}
