namespace Cluster.Registers;

/// <summary>
/// The guarantee of one register operation. Each operation chooses its own level, so a register can be written strongly and read from the
/// nearest replica.
/// </summary>
/// <remarks>
/// Strong and bounded-staleness reads see only strong writes. The other levels see both strong and weaker writes. A weaker write is visible
/// until the next strong write replaces it. See docs/decisions/0005-registers-mixed-levels.md.
/// </remarks>
public sealed record ConsistencyLevel
{
    private ConsistencyLevel(ConsistencyKind kind) => Kind = kind;

    /// <summary>
    /// Gets the linearizable level, which is the default. The operation takes effect for all clients at one moment between its call and its
    /// return. It needs a majority of the replicas, and a write is on their disks before it is acknowledged.
    /// </summary>
    public static ConsistencyLevel Strong { get; } = new(ConsistencyKind.Strong);

    /// <summary>
    /// Gets the level that uses only the nearest replica, and works as long as one replica is left. A write is on that replica's disk
    /// before it is acknowledged, and is sent to the others immediately. Replicas that can reach each other converge within seconds of the
    /// last write.
    /// </summary>
    public static ConsistencyLevel Eventual { get; } = new(ConsistencyKind.Eventual);

    /// <summary>
    /// Gets a level like <see cref="Eventual"/>, except that a write is acknowledged from one replica's memory and may be lost if that
    /// replica crashes.
    /// </summary>
    public static ConsistencyLevel Weak { get; } = new(ConsistencyKind.Weak);

    /// <summary>Gets the kind of guarantee.</summary>
    public ConsistencyKind Kind { get; }

    /// <summary>Gets the maximum age of a read value, for <see cref="BoundedStaleness(TimeSpan)"/>.</summary>
    public TimeSpan MaxAge { get; private init; }

    /// <summary>
    /// Gets the maximum number of versions that a read may miss, for <see cref="BoundedStaleness(int)"/>. Null for other levels.
    /// </summary>
    public int? MaxVersions { get; private init; }

    /// <summary>Gets the number of replicas that must reply to a read, for <see cref="Replicas"/>.</summary>
    public int Read { get; private init; }

    /// <summary>Gets the number of replicas that must have a write on disk, for <see cref="Replicas"/>.</summary>
    public int Write { get; private init; }

    internal RegisterSession? Token { get; private init; }

    /// <summary>
    /// Creates a level whose reads return a value that was the latest strong value at most <paramref name="maxAge"/> before the call.
    /// Writes at this level are strong.
    /// </summary>
    /// <remarks>
    /// A read needs no round trip between silos if the serving silo has checked the value within that time. That silo measures the age on
    /// its own monotonic clock, so clocks do not have to agree.
    /// </remarks>
    public static ConsistencyLevel BoundedStaleness(TimeSpan maxAge) => maxAge >= TimeSpan.Zero
        ? new(ConsistencyKind.BoundedStaleness) { MaxAge = maxAge }
        : throw new ArgumentOutOfRangeException(nameof(maxAge), maxAge, "A bound on staleness must be zero or more.");

    /// <summary>
    /// Creates a level whose reads return a strong value that misses at most <paramref name="maxVersions"/> of the strong writes
    /// acknowledged before the call. Writes at this level are strong.
    /// </summary>
    /// <remarks>
    /// Each read queries a majority in one round trip between silos. Unlike a strong read, it waits neither for writes in progress nor for
    /// a disk.
    /// </remarks>
    /// <param name="maxVersions">The number of writes that a read may miss, at least 1. To miss none, use a strong read.</param>
    public static ConsistencyLevel BoundedStaleness(int maxVersions)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxVersions, 1);
        return new(ConsistencyKind.BoundedStaleness) { MaxVersions = maxVersions };
    }

    /// <summary>
    /// Creates a level like <see cref="Eventual"/> with session guarantees for each register (Terry et al., 1994). The session reads its
    /// own writes and never reads a value older than one it has seen. Its writes are ordered after everything it has seen.
    /// </summary>
    public static ConsistencyLevel Session(RegisterSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        return new(ConsistencyKind.Session) { Token = session };
    }

    /// <summary>
    /// Creates a quorum level. A read queries <paramref name="read"/> replicas and returns the newest value; a write is stored on the disks
    /// of <paramref name="write"/> replicas. If their sum exceeds the number of replicas, a read sees the last completed write. An
    /// operation that asks for more replicas than exist throws <see cref="QuorumUnreachableException"/>.
    /// </summary>
    public static ConsistencyLevel Replicas(int read, int write)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(read, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(write, 1);
        return new(ConsistencyKind.Replicas) { Read = read, Write = write };
    }

    /// <summary>Returns the name of the level.</summary>
    public override string ToString() => Kind.ToString();
}
