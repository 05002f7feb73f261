namespace Cluster.Registers;

/// <summary>The content of a register at the time that it was read.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record RegisterValue<T>
{
    /// <summary>
    /// Gets whether the register held a value. A register that was never written or was deleted is absent, which differs from holding null.
    /// </summary>
    public required bool Exists { get; init; }

    /// <summary>Gets the value, or the default of <typeparamref name="T"/> if the register is absent.</summary>
    public required T? Value { get; init; }

    /// <summary>Gets the version of the value or of the deletion. Pass it to <see cref="Register{T}.CompareAndSetAsync"/>.</summary>
    public required RegisterVersion Version { get; init; }

    /// <summary>Gets the name of the silo that served the read.</summary>
    public required string Replica { get; init; }

    /// <summary>Gets the consistency level of the read.</summary>
    public required ConsistencyKind Level { get; init; }

    /// <summary>
    /// Gets how old the value may be. This is zero for a strong read. For a bounded read, it is the time since the silo queried a majority.
    /// For other levels it is an estimate: the time since the replica last confirmed that it agreed with a majority, counting itself. Null
    /// if the replica has not compared itself with the others since it started.
    /// </summary>
    public TimeSpan? Staleness { get; init; }

    /// <summary>
    /// Gets the maximum number of newer versions that may have been acknowledged before the read began. This is zero for a strong read, and
    /// at most the bound for a read bounded by versions. Null for levels that do not measure it.
    /// </summary>
    public long? VersionsBehind { get; init; }

    /// <summary>Gets the ID of the <see cref="RegisterLease"/> that holds the value, or null if there is none.</summary>
    public string? Lease { get; init; }

    /// <summary>Gets when the value expires, by the silos' clocks. Null if it never does.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}
