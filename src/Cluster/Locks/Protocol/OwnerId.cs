namespace Cluster.Locks.Protocol;

/// <summary>Identifies a lock owner across processes.</summary>
/// <param name="Session">The client process.</param>
/// <param name="Number">The owner's number within that process.</param>
/// <param name="Name">The owner's display name.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.OwnerId")]
internal sealed record OwnerId([property: Id(0)] Guid Session, [property: Id(1)] long Number, [property: Id(2)] string Name);
