using System.Text.Json.Serialization;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>A client that may hold something in a shard.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Locks.RecordedSession")]
internal sealed record RecordedSession([property: Id(0)] Guid Id, [property: Id(1)] string Route, [property: Id(2)] string Label)
{
    /// <summary>
    /// The shard's stored leases, if this session is their placeholder. Compatibility(0.3.0): A silo of 0.3.0 ignores them, and waits for
    /// the session as for a crashed client.
    /// </summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<RecordedLease>? Leases { get; init; }
}

/// <summary>A lock whose holder has no session.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Locks.RecordedLease")]
internal sealed record RecordedLease(
    [property: Id(0)] string Request,
    [property: Id(1)] LockTerms Terms,
    [property: Id(2)] TimeSpan Duration,
    [property: Id(3)] string? Owner,
    [property: Id(4)] long Token = 0);
