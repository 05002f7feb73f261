namespace Cluster.Streams;

/// <summary>The numbers from 0 on, as fast as the stream takes them. Make events of them to try a pipeline under load.</summary>
/// <param name="Count">How many there are.</param>
public sealed record NumberSequence(long Count = long.MaxValue) : StreamSource<long>;
