namespace Cluster.Data;

/// <summary>
/// Options for a custom job: a <see cref="Mapper"/> and a <see cref="Reducer"/> in an assembly that the silos have or can load.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.MapReduceOptions")]
public sealed record MapReduceOptions : JobOptions
{
    /// <summary>
    /// Gets the full name of a public class that derives from <see cref="Data.Mapper"/> and has a parameterless constructor.
    /// </summary>
    [Id(0)]
    public required string Mapper { get; init; }

    /// <summary>
    /// Gets the full name of a public class that derives from <see cref="Data.Reducer"/> and has a parameterless constructor.
    /// </summary>
    [Id(1)]
    public required string Reducer { get; init; }

    /// <summary>
    /// Gets the assembly that contains both classes: the value returned by <see cref="ClusterData.UploadAsync"/>, or a file in the silos'
    /// <c>Cluster:Data:JobAssemblies</c> folder. Null if the classes are in the silo's own assemblies.
    /// </summary>
    [Id(2)]
    public string? Assembly { get; init; }

    /// <summary>Gets the settings that are passed to the mapper and the reducer before their first call.</summary>
    [Id(3)]
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();
}
