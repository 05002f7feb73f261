namespace Cluster.Streams;

/// <summary>Events that programs push to the stream, with <see cref="StreamJob.PushAsync"/> or over HTTP.</summary>
/// <param name="Name">Tells the input from other pushed ones of the same stream.</param>
public sealed record PushedEvents<T>(string Name = "events") : StreamSource<T>;
