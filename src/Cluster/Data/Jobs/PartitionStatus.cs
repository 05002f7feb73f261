namespace Cluster.Data;

/// <summary>The status of a map split or reduce partition.</summary>
/// <param name="Stage"><c>map</c> or <c>reduce</c>.</param>
/// <param name="Index">The zero-based index within the stage.</param>
/// <param name="Input">The file and byte range of a map split, or null for a reduce partition.</param>
/// <param name="Silo">The name of the silo that runs or ran the task, or null while it is waiting.</param>
/// <param name="State"><c>waiting</c>, <c>running</c>, <c>done</c> or <c>failed</c>.</param>
/// <param name="Attempts">
/// The number of times the task was started. A driver that takes over the job continues the count, but may miss attempts from the last
/// second of a killed driver.
/// </param>
/// <param name="Bytes">The number of bytes that the current attempt has processed.</param>
/// <param name="TotalBytes">The total number of bytes, or null if not yet known.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.PartitionStatus")]
public sealed record PartitionStatus(
    [property: Id(0)] string Stage,
    [property: Id(1)] int Index,
    [property: Id(2)] string? Input,
    [property: Id(3)] string? Silo,
    [property: Id(4)] string State,
    [property: Id(5)] int Attempts,
    [property: Id(6)] long Bytes,
    [property: Id(7)] long? TotalBytes);
