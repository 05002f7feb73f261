namespace Cluster.Registers;

/// <summary>An application's requirements for its register operations. The input of <see cref="ClusterRegisters.Advise"/>.</summary>
public sealed record ConsistencyNeeds
{
    /// <summary>
    /// Gets whether a write depends on an earlier read while other clients also write, as in counting, claiming or state transitions.
    /// </summary>
    public bool ReadsBeforeItWrites { get; init; }

    /// <summary>Gets whether a read must see every write that was acknowledged before it began, from any client.</summary>
    public bool SeesLatestWrite { get; init; }

    /// <summary>Gets the maximum age of a value written by other clients, or null if any age is acceptable.</summary>
    public TimeSpan? MaxAge { get; init; }

    /// <summary>Gets whether users must see their own writes, and never a value older than one they have already read.</summary>
    public bool ReadsItsOwnWrites { get; init; }

    /// <summary>Gets whether an acknowledged write must survive a crash of the silo that accepted it. The default is true.</summary>
    public bool MustNotLoseWrites { get; init; } = true;

    /// <summary>Gets whether operations must continue when no majority of the replicas is reachable.</summary>
    public bool GoesOnWithoutMajority { get; init; }
}
