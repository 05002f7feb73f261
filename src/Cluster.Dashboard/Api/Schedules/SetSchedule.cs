using System.ComponentModel;
using Cluster.Schedules;

namespace Cluster.Dashboard.Api;

/// <summary>The whole definition of a schedule of SQL statements.</summary>
internal sealed record SetSchedule
{
    [Description("When to run: a cron expression, such as '0 2 * * *' or @daily.")]
    public required string Cron { get; init; }

    [Description("The statements, separated by semicolons. They run in order, each once, and can use the tick's time as $tick.")]
    public required string Sql { get; init; }

    [Description("The zone in which the expression is read, such as Europe/Berlin; UTC by default.")]
    public string? TimeZone { get; init; }

    [Description("Which ticks run after an outage; RunLast by default.")]
    public MissedTicks Missed { get; init; }

    [Description("What a tick does while an earlier run has not ended; Skip by default.")]
    public OverlappingTicks Overlapping { get; init; }

    public ScheduleDefinition ToDefinition(string name) =>
        new(name, Cron) { Sql = Sql ?? "", TimeZone = TimeZone ?? "UTC", Missed = Missed, Overlapping = Overlapping };
}
