using Cluster.Silo.Storage;

namespace Cluster.Silo.Locks;

/// <summary>A lock shard is stored under this name.</summary>
[GenerateSerializer, Alias("Cluster.Silo.Locks.StoredLockShard")]
internal sealed class StoredLockShard : IStoredJson
{
    [Id(0)]
    public string? Json { get; set; }
}
