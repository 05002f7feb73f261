namespace Cluster.Registers.Protocol;

/// <summary>
/// Maps names to shards. Replicas are assigned by shard. The number of shards is part of the disk format, so it is the same in all clusters
/// and must never change.
/// </summary>
internal static class RegisterShards
{
    public const int Durable = 64;

    /// <summary>The durable shards, followed by the same number of in-memory shards.</summary>
    public const int Count = 2 * Durable;

    /// <summary>Whether the shard's registers are kept in memory only.</summary>
    public static bool IsInMemory(int shard) => shard >= Durable;

    public static int Of(string name, RegisterDurability durability) =>
        durability == RegisterDurability.Durable ? Of(name) : Durable + Of(name);

    /// <summary>A durable register's shard: FNV-1a over UTF-16 code units. Implemented here because it must never change.</summary>
    public static int Of(string name)
    {
        var hash = 14695981039346656037UL;
        foreach (var unit in name)
            hash = (hash ^ unit) * 1099511628211UL;
        return (int)((hash ^ (hash >> 32)) % Durable);
    }
}
