using System.Collections.Concurrent;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>Finds streams and views by name, and retries if the silo of a stream's driver crashes.</summary>
internal sealed class StreamFinder(IGrainFactory grains, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(20);
    private readonly ConcurrentDictionary<string, string> _streamsOfViews = new(StringComparer.OrdinalIgnoreCase);

    public Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) =>
        RepeatAsync(() => grains.GetGrain<IStreamIndexGrain>(0).ListAsync(cancellationToken), cancellationToken);

    public Task<StreamLocation?> LocateAsync(string stream, CancellationToken cancellationToken) =>
        RepeatAsync(() => grains.GetGrain<IStreamGrain>(stream).LocateAsync(cancellationToken), cancellationToken);

    public Task<StreamStatus?> StatusAsync(string stream, CancellationToken cancellationToken) =>
        RepeatAsync(() => grains.GetGrain<IStreamGrain>(stream).GetStatusAsync(cancellationToken), cancellationToken);

    /// <summary>The stream that has a view, and the view's number there; null when there is none.</summary>
    public async Task<(StreamLocation Stream, int View)?> FindViewAsync(string view, CancellationToken cancellationToken)
    {
        if (_streamsOfViews.TryGetValue(view, out var known) && await FindAsync(known) is { } again)
            return again;

        foreach (var name in await ListAsync(cancellationToken))
        {
            if (await FindAsync(name) is { } found)
            {
                _streamsOfViews[view] = name;
                return found;
            }
        }

        _streamsOfViews.TryRemove(view, out _);
        return null;

        async Task<(StreamLocation, int)?> FindAsync(string name) => await LocateAsync(name, cancellationToken) is { } stream
            && stream.Plan.Of(PieceKind.View).ToList()
                .FindIndex(piece => view.Equals(piece.Name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var number
                ? (stream, number)
                : null;
    }

    /// <summary>Repeats an idempotent call while its grain moves to another silo.</summary>
    public Task<T> RepeatAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken) =>
        new Retry(time, e => e is OrleansException or TimeoutException) { Within = RetryTimeout }
            .Every(Pause).RunAsync(call, cancellationToken);
}
