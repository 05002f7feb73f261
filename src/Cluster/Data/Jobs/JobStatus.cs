namespace Cluster.Data;

/// <summary>A snapshot of a job's status.</summary>
/// <param name="Id">The job ID.</param>
/// <param name="Kind">The kind of job: <c>WordCount</c>, or the mapper class.</param>
/// <param name="State">The job's state.</param>
/// <param name="Error">The reason the job failed, or null.</param>
/// <param name="SubmittedAt">The time the job was accepted (UTC).</param>
/// <param name="FinishedAt">The time the job reached a final state (UTC), or null.</param>
/// <param name="Inputs">The input paths.</param>
/// <param name="Output">The result file, or null.</param>
/// <param name="Stages">
/// The map, shuffle, reduce and write stages, in that order. They have no tasks while the job is being planned.
/// </param>
/// <param name="Partitions">Each map split and reduce partition, with the silo that runs it.</param>
/// <param name="Result">The result if the job has succeeded, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobStatus")]
public sealed record JobStatus(
    [property: Id(0)] string Id,
    [property: Id(1)] string Kind,
    [property: Id(2)] JobState State,
    [property: Id(3)] string? Error,
    [property: Id(4)] DateTimeOffset SubmittedAt,
    [property: Id(5)] DateTimeOffset? FinishedAt,
    [property: Id(6)] IReadOnlyList<string> Inputs,
    [property: Id(7)] string? Output,
    [property: Id(8)] IReadOnlyList<StageStatus> Stages,
    [property: Id(9)] IReadOnlyList<PartitionStatus> Partitions,
    [property: Id(10)] JobResult? Result)
{
    /// <summary>Gets whether the job is in a final state.</summary>
    public bool IsFinal => State is JobState.Succeeded or JobState.Failed or JobState.Cancelled;

    /// <summary>Returns the abbreviated status used in job lists.</summary>
    internal JobStatus Summary() => this with
    {
        Partitions = Array.Empty<PartitionStatus>(),
        Result = Result is null ? null : Result with { Top = Array.Empty<JobEntry>(), Warnings = Array.Empty<string>(), Rows = null },
    };
}
