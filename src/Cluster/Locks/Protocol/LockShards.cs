namespace Cluster.Locks.Protocol;

/// <summary>
/// Maps names to shards. The shard count must never change: tokens increase per shard, so a name that moved to another shard could get
/// lower tokens. docs/decisions/0007-lock-shards.md explains why locks are sharded.
/// </summary>
internal static class LockShards
{
    public const int Count = 64;

    /// <summary>FNV-1a over the UTF-16 code units. Implemented here because the hash must never change.</summary>
    public static int Of(string name)
    {
        var hash = 14695981039346656037UL;
        foreach (var unit in name)
            hash = (hash ^ unit) * 1099511628211UL;
        return (int)((hash ^ (hash >> 32)) % Count);
    }
}
