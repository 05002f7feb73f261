namespace Cluster.Registers;

/// <summary>One operation in a partition drill.</summary>
/// <param name="At">When the operation began, relative to the start of the drill.</param>
/// <param name="Silo">The silo that received the operation, as if from a connected client.</param>
/// <param name="Level">The consistency level: strong or eventual.</param>
/// <param name="IsRead">True for a read, false for a write.</param>
/// <param name="Outcome">The outcome of the operation.</param>
/// <param name="Took">The duration of the operation.</param>
/// <param name="Value">The value read or written: the name of the silo that wrote it, and a number.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PartitionSample")]
internal sealed record PartitionSample(
    [property: Id(0)] TimeSpan At,
    [property: Id(1)] string Silo,
    [property: Id(2)] ConsistencyKind Level,
    [property: Id(3)] bool IsRead,
    [property: Id(4)] PartitionOutcome Outcome,
    [property: Id(5)] TimeSpan Took,
    [property: Id(6)] string? Value);
