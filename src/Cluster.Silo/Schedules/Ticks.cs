using Cluster.Schedules;
using Cluster.Streams.Pipelines;
using Cronos;

namespace Cluster.Silo.Schedules;

/// <summary>The moments at which a schedule is due.</summary>
internal sealed class Ticks(CronExpression cron, TimeZoneInfo zone)
{
    /// <exception cref="ArgumentException">The expression or the zone is not valid.</exception>
    public static Ticks Of(ScheduleDefinition schedule)
    {
        var zone = WindowSettings.FindZone(schedule.TimeZone) ?? throw new ArgumentException(
            $"The time zone '{schedule.TimeZone}' is unknown. Use a name such as Europe/Berlin, or install tzdata on the silos.");
        var hasSeconds = CronDialects.FieldsOf(schedule.Cron).Length == 6;
        try
        {
            return new Ticks(CronExpression.Parse(schedule.Cron, hasSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard), zone);
        }
        catch (CronFormatException wrong)
        {
            throw new ArgumentException($"'{schedule.Cron}' is not a cron expression, such as '30 2 * * MON-FRI'. {wrong.Message}");
        }
        catch (MissingSeedException)
        {
            throw new ArgumentException($"'{schedule.Cron}' is not a cron expression: only Jenkins has H. Write a number in its place.");
        }
    }

    /// <summary>The first tick after a moment, in UTC, or null if there is none.</summary>
    public DateTimeOffset? After(DateTimeOffset moment) => cron.GetNextOccurrence(moment, zone)?.ToUniversalTime();
}
