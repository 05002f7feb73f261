namespace Cluster.Data;

/// <summary>The progress of one stage of a job.</summary>
/// <param name="Name"><c>map</c>, <c>shuffle</c>, <c>reduce</c> or <c>write</c>.</param>
/// <param name="Done">The number of finished tasks.</param>
/// <param name="Total">The total number of tasks.</param>
/// <param name="Bytes">The number of bytes processed so far.</param>
/// <param name="TotalBytes">The total number of bytes, or null if not yet known.</param>
/// <param name="StartedAt">The time the first task started (UTC), or null.</param>
/// <param name="FinishedAt">The time the last task finished (UTC), or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.StageStatus")]
public sealed record StageStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] int Done,
    [property: Id(2)] int Total,
    [property: Id(3)] long Bytes,
    [property: Id(4)] long? TotalBytes,
    [property: Id(5)] DateTimeOffset? StartedAt,
    [property: Id(6)] DateTimeOffset? FinishedAt);
