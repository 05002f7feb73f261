namespace Cluster.Schedules;

/// <summary>What a schedule does, and when. Set either <see cref="Saga"/> or <see cref="Sql"/>.</summary>
/// <param name="Name">The schedule's name: 1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>.</param>
/// <param name="Cron">
/// A cron expression of five fields, or of six with the seconds first, or a macro such as <c>@daily</c>. One that means something else in
/// crontab or Quartz is refused.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Schedules.ScheduleDefinition")]
public sealed record ScheduleDefinition([property: Id(0)] string Name, [property: Id(1)] string Cron)
{
    /// <summary>Gets the IANA or Windows name of the time zone in which <see cref="Cron"/> is read. The default is UTC.</summary>
    [Id(2)]
    public string TimeZone { get; init; } = "UTC";

    /// <summary>Gets the kind of saga that each tick starts. The saga's ID is that of the run: <c>NAME@20270104T020000Z</c>.</summary>
    [Id(3)]
    public string? Saga { get; init; }

    /// <summary>Gets the saga's initial state as JSON (camel case, enums by name). The default is an empty object.</summary>
    [Id(4)]
    public string SagaState { get; init; } = "{}";

    /// <summary>
    /// Gets the statements that each tick runs, separated by semicolons. They run in order, each once and with its own commit. One that
    /// fails ends the run. They can use the tick's time as <c>$tick</c>.
    /// </summary>
    [Id(5)]
    public string? Sql { get; init; }

    /// <summary>Gets what happens to ticks that passed while the cluster was down. By default, the last of them runs.</summary>
    [Id(6)]
    public MissedTicks Missed { get; init; }

    /// <summary>Gets what happens to a tick while an earlier run has not ended. By default, it is skipped.</summary>
    [Id(7)]
    public OverlappingTicks Overlapping { get; init; }
}
