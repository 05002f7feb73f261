namespace Cluster.Registers;

/// <summary>The status of one replica of a register.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterReplicaStatus")]
public sealed record RegisterReplicaStatus
{
    /// <summary>Gets the name of the silo that holds the replica.</summary>
    [Id(0)]
    public required string Silo { get; init; }

    /// <summary>Gets whether the silo replied. If it did not, the values of the other properties are unknown.</summary>
    [Id(1)]
    public bool IsReachable { get; init; }

    /// <summary>Gets whether the replica votes, which it does once it has caught up with its configuration.</summary>
    [Id(2)]
    public bool Votes { get; init; }

    /// <summary>
    /// Gets whether the replica holds a value. False if the register was deleted, has expired, or never reached this replica.
    /// </summary>
    [Id(3)]
    public bool Exists { get; init; }

    /// <summary>
    /// Gets the version that weaker reads see on this replica. Always <see cref="RegisterVersion.None"/> for types that merge.
    /// </summary>
    [Id(4)]
    public RegisterVersion Version { get; init; }

    /// <summary>Gets the newest decided strong version on this replica. A majority may have a newer one.</summary>
    [Id(5)]
    public RegisterVersion StrongVersion { get; init; }

    /// <summary>Gets the stored size of the value, in bytes.</summary>
    [Id(6)]
    public int Bytes { get; init; }

    /// <summary>Gets a digest of what weaker reads see on this replica. Replicas that agree have the same digest.</summary>
    [Id(7)]
    public string Fingerprint { get; init; } = "";

    /// <summary>Gets how long the replica has held its current content, or null if it has held it since before the silo started.</summary>
    [Id(8)]
    public TimeSpan? Since { get; init; }

    /// <summary>
    /// Gets how long ago the replica last confirmed that it agreed with a majority, counting itself. Null if it has not compared itself
    /// with the others since the silo started.
    /// </summary>
    [Id(9)]
    public TimeSpan? Staleness { get; init; }

    /// <summary>Gets whether another reachable replica holds a newer value or, for types that merge, a different one.</summary>
    [Id(10)]
    public bool IsBehind { get; init; }

    /// <summary>
    /// Gets a lower bound on how long the replica has been behind, counted from when the first other replica had the newer value. Zero if
    /// the replica is not behind, and null if the time is unknown.
    /// </summary>
    [Id(11)]
    public TimeSpan? BehindFor { get; init; }
}
