namespace Cluster.Streams;

/// <summary>An event or result that a stream could not read, process or write.</summary>
/// <param name="Event">The event: the text that was read, or the value as JSON.</param>
/// <param name="Place">The event's origin or destination, such as a file and line.</param>
/// <param name="Error">The error message.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.DeadLetter")]
public sealed record DeadLetter([property: Id(0)] string Event, [property: Id(1)] string Place, [property: Id(2)] string Error);
