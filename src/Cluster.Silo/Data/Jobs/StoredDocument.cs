using Cluster.Silo.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Jobs and streams are stored under this name.</summary>
[GenerateSerializer, Alias("Cluster.Data.StoredDocument")]
internal sealed class StoredDocument : IStoredJson
{
    [Id(0)]
    public string? Json { get; set; }
}
