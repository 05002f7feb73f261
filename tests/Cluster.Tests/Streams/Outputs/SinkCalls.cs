using Cluster.Streams;

namespace Cluster.Tests.Streams.Outputs;

/// <summary>Shorthand for calling a sink.</summary>
internal static class SinkCalls
{
    public static Task PublishAsync<T>(this IStreamSink<T> sink, long epoch, IReadOnlyList<T> items) =>
        sink.PublishAsync(epoch, items, CancellationToken.None).AsTask();

    public static Task<long> LastPublishedAsync<T>(this IStreamSink<T> sink) => sink.LastPublishedAsync(CancellationToken.None).AsTask();
}
