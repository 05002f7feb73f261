namespace Cluster.Streams;

/// <summary>
/// A source that generates the integers from 0 upward, as fast as the stream consumes them. Map them to events to load test a pipeline.
/// </summary>
/// <param name="Count">The number of integers to generate.</param>
public sealed record NumberSequence(long Count = long.MaxValue) : StreamSource<long>;
