namespace Cluster.Streams;

/// <summary>A source of events that programs push to the stream, with <see cref="StreamJob.PushAsync"/> or over HTTP.</summary>
/// <param name="Name">The name that distinguishes this input from the stream's other pushed inputs.</param>
public sealed record PushedEvents<T>(string Name = "events") : StreamSource<T>;
