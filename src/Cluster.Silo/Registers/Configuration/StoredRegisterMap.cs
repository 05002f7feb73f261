using Cluster.Silo.Storage;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>The map of registers is stored under this name.</summary>
[GenerateSerializer, Alias("Cluster.Silo.Registers.StoredRegisterMap")]
internal sealed class StoredRegisterMap : IStoredJson
{
    [Id(0)]
    public string? Json { get; set; }
}
