namespace Cluster.Registers;

/// <summary>The status of a register and its replicas. Each replica is queried separately, so this is not a snapshot.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterStatus")]
public sealed record RegisterStatus
{
    /// <summary>Gets the name of the register.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>Gets the type of the register.</summary>
    [Id(1)]
    public required RegisterType Type { get; init; }

    /// <summary>
    /// Gets the shard that the name belongs to. Replicas are assigned by shard. Shards 0 to 63 are on disk, and 64 to 127 are in memory.
    /// </summary>
    [Id(2)]
    public int Shard { get; init; }

    /// <summary>Gets the epoch of the shard's configuration, which counts the changes to its members.</summary>
    [Id(3)]
    public long Epoch { get; init; }

    /// <summary>Gets the silo that currently runs strong operations on the register, as far as the queried silo knows.</summary>
    [Id(4)]
    public string Home { get; init; } = "";

    /// <summary>Gets the replicas, ordered by silo name.</summary>
    [Id(5)]
    public required IReadOnlyList<RegisterReplicaStatus> Replicas { get; init; }

    /// <summary>
    /// Gets whether the newest version found has a value. If it has none, lagging replicas may still hold an older value.
    /// </summary>
    public bool Exists => Replicas.Any(replica => replica.Exists && replica.Version == Version);

    /// <summary>Gets the newest version found on any replica.</summary>
    public RegisterVersion Version => Replicas.Count == 0 ? RegisterVersion.None : Replicas.Max(replica => replica.Version);

    /// <summary>Gets whether all reachable replicas hold the same content.</summary>
    public bool Agrees => !Replicas.Any(replica => replica.IsBehind);

    /// <summary>Gets when the newest value expires, by the silos' clocks. Null if it never does, or is absent.</summary>
    [Id(6)]
    public DateTimeOffset? ExpiresAt { get; init; }
}
