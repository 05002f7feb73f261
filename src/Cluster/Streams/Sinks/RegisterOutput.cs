namespace Cluster.Streams;

/// <summary>A sink that writes the items' values to registers. All writes of an epoch take effect atomically.</summary>
/// <param name="Prefix">The prefix of the register names. Each item's key is appended to it.</param>
public sealed record RegisterOutput<T>(string Prefix = "") : StreamSink<KeyValuePair<string, T>>;
