namespace Cluster.Streams;

/// <summary>An event or a result that a stream could not read, process or write.</summary>
/// <param name="Event">The event: the text that was read, or the value as JSON.</param>
/// <param name="Place">Where it came from or was going, such as a file and a line.</param>
/// <param name="Error">What is wrong with it.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.DeadLetter")]
public sealed record DeadLetter([property: Id(0)] string Event, [property: Id(1)] string Place, [property: Id(2)] string Error);
