namespace Cluster.Registers.Protocol;

/// <summary>Identifies an operation that was already sent, and the shard whose home can be polled for it.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterOpKey")]
internal readonly record struct RegisterOpKey(
    [property: Id(0)] RegisterOpId Id, [property: Id(1)] string Name, [property: Id(2)] RegisterDurability Durability)
{
    public int Shard => RegisterShards.Of(Name, Durability);
}
