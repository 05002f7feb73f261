namespace Cluster.Registers.Protocol;

/// <summary>One operation of a client.</summary>
[GenerateSerializer, Immutable, OmitDefaultMemberValues, Alias("Cluster.Registers.RegisterOp")]
internal sealed record RegisterOp
{
    /// <summary>Globally unique and never reused.</summary>
    [Id(0)]
    public required RegisterOpId Id { get; init; }

    [Id(1)]
    public required string Name { get; init; }

    [Id(2)]
    public required RegisterOpKind Kind { get; init; }

    /// <summary>The bytes to write; null makes the register absent.</summary>
    [Id(3)]
    public byte[]? Value { get; init; }

    /// <summary>The expected version, as for <see cref="RegisterOpKind.CompareAndSet"/>.</summary>
    [Id(4)]
    public RegisterVersion Expected { get; init; }

    /// <summary>How long the operation may still take.</summary>
    [Id(5)]
    public required TimeSpan Timeout { get; init; }

    [Id(6)]
    public ConsistencyKind Level { get; init; }

    /// <summary>With <see cref="ConsistencyKind.BoundedStaleness"/>: how old a read may be.</summary>
    [Id(7)]
    public TimeSpan MaxAge { get; init; }

    /// <summary>With <see cref="ConsistencyKind.Session"/>: the register's newest version that the session has seen.</summary>
    [Id(8)]
    public RegisterVersion Floor { get; init; }

    /// <summary>With <see cref="ConsistencyKind.Session"/>: the newest time that the session has seen anywhere.</summary>
    [Id(9)]
    public RegisterVersion Newest { get; init; }

    /// <summary>With <see cref="ConsistencyKind.Replicas"/>: how many must answer.</summary>
    [Id(10)]
    public int Replicas { get; init; }

    /// <summary>How long a written value lasts. Null means that it never expires.</summary>
    [Id(11)]
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>Set for registers whose replicas merge.</summary>
    [Id(12)]
    public ConvergentChange? Convergent { get; init; }

    /// <summary>
    /// The promise that the operation acts on. With <see cref="RegisterOpKind.Read"/>: the transaction that is validating that a value is
    /// unchanged.
    /// </summary>
    [Id(13)]
    public RegisterPromise? Promise { get; init; }

    /// <summary>With <see cref="RegisterOpKind.Settle"/> and <see cref="RegisterOpKind.Decide"/>: true to commit.</summary>
    [Id(14)]
    public bool IsCommitted { get; init; }

    /// <summary>With <see cref="RegisterOpKind.Promise"/>: whether to skip the version check.</summary>
    [Id(15)]
    public bool ExpectsAny { get; init; }

    /// <summary>
    /// With <see cref="ConsistencyKind.BoundedStaleness"/>: how many versions behind a read may be; null where its age is bounded.
    /// </summary>
    [Id(16)]
    public int? MaxVersions { get; init; }

    /// <summary>Distinguishes the durable and the in-memory register of the same name.</summary>
    [Id(17)]
    public RegisterDurability Durability { get; init; }

    /// <summary>
    /// With <see cref="RegisterOpKind.CompareAndSet"/>: how many earlier updates the value includes. They get the versions right after
    /// <see cref="Expected"/>, or the operation is a mismatch.
    /// </summary>
    [Id(18)]
    public ushort SkippedVersions { get; init; }

    /// <summary>
    /// With <see cref="RegisterOpKind.CompareAndSet"/>: the value that must be there too, or null. A client may remember a version from a
    /// cluster that has since been replaced by an empty one.
    /// </summary>
    [Id(19)]
    public byte[]? ExpectedValue { get; init; }

    /// <summary>With <see cref="RegisterOpKind.Read"/>: asks only the receiving silo's replica. See <see cref="ReplicaVote"/>.</summary>
    [Id(20)]
    public bool IsVote { get; init; }

    /// <summary>Whether the operation runs without consensus, so that one replica may be enough.</summary>
    public bool IsWeak => Level is ConsistencyKind.Session or ConsistencyKind.Eventual or ConsistencyKind.Weak or ConsistencyKind.Replicas;

    public int Shard => RegisterShards.Of(Name, Durability);

    /// <summary>Whether the operation only reads, and so is safe to retry.</summary>
    public bool IsRead => Kind is RegisterOpKind.Read or RegisterOpKind.Watch;
}
