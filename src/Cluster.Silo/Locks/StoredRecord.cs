using Cluster.Silo.Storage;

namespace Cluster.Silo.Locks;

/// <summary>Latches and barriers are stored under this name.</summary>
[GenerateSerializer, Alias("Cluster.Silo.Locks.StoredRecord")]
internal sealed class StoredRecord : IStoredJson
{
    [Id(0)]
    public string? Json { get; set; }
}
