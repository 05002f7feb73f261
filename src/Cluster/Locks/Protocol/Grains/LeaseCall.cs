namespace Cluster.Locks.Protocol;

/// <summary>Acquires a lease if it has <see cref="Terms"/>. Otherwise renews or releases the lease with <see cref="Token"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LeaseCall")]
internal sealed record LeaseCall([property: Id(0)] string Name, [property: Id(1)] string Request)
{
    [Id(2)]
    public LockTerms? Terms { get; init; }

    [Id(3)]
    public TimeSpan? Duration { get; init; }

    [Id(4)]
    public string? Owner { get; init; }

    /// <summary>How much longer the caller will wait. Zero tries once, and withdraws a waiting request.</summary>
    [Id(5)]
    public TimeSpan Wait { get; init; }

    [Id(6)]
    public long Token { get; init; }

    [Id(7)]
    public bool IsRelease { get; init; }
}

[GenerateSerializer, Alias("Cluster.Locks.LeaseOutcome")]
internal enum LeaseOutcome
{
    /// <summary>The shard waits for storage, or has stopped.</summary>
    Undecided,
    Queued,
    Held,

    /// <summary>The caller has no such lease.</summary>
    Absent,

    /// <summary>The lease existed, and this call has ended it.</summary>
    Released,
}

/// <summary>The outcome of a <see cref="LeaseCall"/>. A held lease lasts for <c>Duration</c> on the shard's clock.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LeaseAnswer")]
internal sealed record LeaseAnswer(
    [property: Id(0)] LeaseOutcome Outcome, [property: Id(1)] long Token = 0, [property: Id(2)] TimeSpan Duration = default);
