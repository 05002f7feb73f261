namespace Cluster.Silo.Registers.Protocol;

/// <summary>A member of a configuration.</summary>
/// <param name="Name">The silo's stable name.</param>
/// <param name="Incarnation">
/// The identity of its disk. A silo that lost its disk is a different member, so a late message from an old configuration cannot make it
/// vote while it is empty.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaMember")]
internal sealed record ReplicaMember([property: Id(0)] string Name, [property: Id(1)] ulong Incarnation);
