namespace Cluster.Schedules;

/// <summary>One tick of a schedule, or one run that was triggered by hand.</summary>
/// <param name="Id">The run's ID, which is also that of its saga.</param>
/// <param name="DueAt">The time of the tick or the trigger.</param>
/// <param name="State">The state of the run.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Schedules.ScheduleRun")]
public sealed record ScheduleRun(
    [property: Id(0)] string Id, [property: Id(1)] DateTimeOffset DueAt, [property: Id(2)] ScheduleRunState State)
{
    /// <summary>Gets the result, the error, or why the run was skipped. Null if there is nothing to say.</summary>
    [Id(3)]
    public string? Message { get; init; }

    /// <summary>Gets whether the run has ended.</summary>
    public bool IsFinal => State is not (ScheduleRunState.Waiting or ScheduleRunState.Running);

    /// <summary>The definition with which a running run started. Its later attempts must do the same work.</summary>
    [Id(4)]
    internal ScheduleDefinition? Work { get; init; }

    /// <summary>Whether the saga, or the present statement, has been let loose and must not be started again.</summary>
    [Id(5)]
    internal bool IsLaunched { get; init; }

    /// <summary>The number of statements that have taken effect, which is the index of the present one.</summary>
    [Id(6)]
    internal int Step { get; init; }

    /// <summary>The warnings of those statements.</summary>
    [Id(7)]
    internal string? Warnings { get; init; }
}
