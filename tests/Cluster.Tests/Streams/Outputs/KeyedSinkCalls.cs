using Cluster.Streams;

namespace Cluster.Tests.Streams.Outputs;

/// <summary>Shorthand for publishing to a keyed sink.</summary>
internal static class KeyedSinkCalls
{
    public static Task ChangeAsync<T>(this IStreamSink<T> sink, long epoch, IReadOnlyList<T> items, IReadOnlyList<T> removed) =>
        ((IKeyedSink<T>)sink).PublishAsync(epoch, items, removed, CancellationToken.None).AsTask();
}
