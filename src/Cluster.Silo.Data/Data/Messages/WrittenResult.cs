using Cluster.Data;

namespace Cluster.Silo.Data.Messages;

/// <summary>The result that the write task computed while merging the reduce outputs.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.WrittenResult")]
internal sealed record WrittenResult(
    [property: Id(0)] long Total,
    [property: Id(1)] long Distinct,
    [property: Id(2)] long Empty,
    [property: Id(3)] IReadOnlyList<JobEntry> Top,
    [property: Id(4)] string Sha256)
{
    /// <summary>The items of a pipeline for the client, compressed.</summary>
    [Id(5)]
    public byte[]? Rows { get; init; }

    /// <inheritdoc cref="JobResult.TableVersion"/>
    [Id(6)]
    public long? TableVersion { get; init; }
}
