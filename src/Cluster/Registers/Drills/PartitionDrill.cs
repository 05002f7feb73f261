namespace Cluster.Registers;

/// <summary>
/// A deliberate partition, and the outcomes of operations on both of its sides. The drill sends strong and eventual reads and writes to
/// each silo several times a second. Only register messages are dropped; membership and all other work continue.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PartitionDrill")]
internal sealed record PartitionDrill
{
    /// <summary>Gets the time at which the drill started, in UTC.</summary>
    [Id(0)]
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Gets the silos that took part, ordered by name.</summary>
    [Id(1)]
    public required IReadOnlyList<string> Silos { get; init; }

    /// <summary>Gets the silos on one side of the partition. The remaining silos form the other side.</summary>
    [Id(2)]
    public required IReadOnlyList<string> CutOff { get; init; }

    /// <summary>Gets the current phase of the drill.</summary>
    [Id(3)]
    public required PartitionPhase Phase { get; init; }

    /// <summary>Gets how long the drill has been running, or how long it ran.</summary>
    [Id(4)]
    public required TimeSpan Elapsed { get; init; }

    /// <summary>Gets when the partition began, relative to the start of the drill. Null until then.</summary>
    [Id(5)]
    public TimeSpan? CutAt { get; init; }

    /// <summary>Gets when the partition began to heal, relative to the start of the drill. Null until then.</summary>
    [Id(6)]
    public TimeSpan? HealedAt { get; init; }

    /// <summary>
    /// Gets when all silos first returned the same value to <see cref="ConsistencyLevel.Eventual"/> reads after the partition healed,
    /// relative to the start of the drill. Null until then.
    /// </summary>
    [Id(7)]
    public TimeSpan? AgreedAt { get; init; }

    /// <summary>Gets the finished operations, in order of completion.</summary>
    [Id(8)]
    public required IReadOnlyList<PartitionSample> Samples { get; init; }

    /// <summary>Gets the reason why the drill ended early, or null if it did not.</summary>
    [Id(9)]
    public string? Problem { get; init; }
}
