namespace Cluster.Transactions.Registers;

/// <summary>A committed message that awaits delivery.</summary>
/// <param name="Key">The message's ID, which is the same for every delivery.</param>
/// <param name="Content">The serialized message.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.OutgoingMessage")]
internal sealed record OutgoingMessage([property: Id(0)] string Key, [property: Id(1)] byte[] Content);
