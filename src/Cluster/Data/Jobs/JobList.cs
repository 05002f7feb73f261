namespace Cluster.Data;

/// <summary>The jobs that match a <see cref="JobFilter"/>.</summary>
/// <param name="Jobs">The matching jobs up to the limit, newest first, without their partitions and top entries.</param>
/// <param name="Total">The total number of matching jobs.</param>
/// <param name="Kinds">The kinds of all jobs in the cluster's history, sorted by name.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobList")]
public sealed record JobList(
    [property: Id(0)] IReadOnlyList<JobStatus> Jobs,
    [property: Id(1)] int Total,
    [property: Id(2)] IReadOnlyList<string> Kinds);
