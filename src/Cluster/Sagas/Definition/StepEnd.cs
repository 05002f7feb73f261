namespace Cluster.Sagas;

/// <summary>The result of a successful step: a state change and the messages to send.</summary>
internal sealed record StepEnd(Func<byte[], byte[]> Change, IReadOnlyList<(string Key, byte[] Content)> Messages);
