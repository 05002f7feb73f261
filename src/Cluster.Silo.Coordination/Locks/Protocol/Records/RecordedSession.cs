using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>A client that may hold something in a shard.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Locks.RecordedSession")]
internal sealed record RecordedSession([property: Id(0)] Guid Id, [property: Id(1)] string Route, [property: Id(2)] string Label);

/// <summary>A lock whose holder has no session.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Locks.RecordedLease")]
internal sealed record RecordedLease(
    [property: Id(0)] string Request,
    [property: Id(1)] LockTerms Terms,
    [property: Id(2)] TimeSpan Duration,
    [property: Id(3)] string? Owner,
    [property: Id(4)] long Token = 0);
