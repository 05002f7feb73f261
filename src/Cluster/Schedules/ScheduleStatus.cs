namespace Cluster.Schedules;

/// <summary>A schedule and its recent runs.</summary>
/// <param name="Definition">What the schedule does, and when.</param>
/// <param name="IsPaused">Whether the schedule is paused.</param>
/// <param name="NextAt">The next tick. Null while the schedule is paused.</param>
/// <param name="Runs">The runs that have not ended and the last 20 others, the newest first.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Schedules.ScheduleStatus")]
public sealed record ScheduleStatus(
    [property: Id(0)] ScheduleDefinition Definition,
    [property: Id(1)] bool IsPaused,
    [property: Id(2)] DateTimeOffset? NextAt,
    [property: Id(3)] IReadOnlyList<ScheduleRun> Runs)
{
    /// <summary>Gets a tag of the definition, the pause and the manual runs, for <see cref="ClusterSchedules.IfMatch"/>.</summary>
    [Id(4)]
    public string? ETag { get; init; }

    /// <summary>Gets when a run last succeeded, or null.</summary>
    [Id(5)]
    public DateTimeOffset? SucceededAt { get; init; }

    /// <summary>Gets why the schedule needs attention, such as the failure of its last run, or null.</summary>
    [Id(6)]
    public string? Problem { get; init; }
}
