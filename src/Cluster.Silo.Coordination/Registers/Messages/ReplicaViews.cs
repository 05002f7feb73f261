namespace Cluster.Silo.Registers.Messages;

/// <summary>One silo's view of several registers.</summary>
/// <param name="Silo">The silo's name.</param>
/// <param name="Registers">The views in the order of the requested keys; null for a register that the silo lacks.</param>
/// <param name="Votes">For each shard, whether this silo's replica votes.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaViews")]
internal sealed record ReplicaViews(
    [property: Id(0)] string Silo, [property: Id(1)] ReplicaView?[] Registers, [property: Id(2)] bool[] Votes);
