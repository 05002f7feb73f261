using System.Text.RegularExpressions;

namespace Cluster.Silo.Schedules;

/// <summary>Finds the expressions that Cronos accepts, but reads differently than crontab or Quartz.</summary>
internal static partial class CronDialects
{
    /// <summary>By Cronos' numbers. Quartz numbers them from 1 to 7.</summary>
    private static readonly string[] Weekdays = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"];

    public static string[] FieldsOf(string cron) => cron.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the spelling for each meaning of a valid expression, or null if it has only one meaning.</summary>
    public static string? FindAmbiguity(string cron)
    {
        if (FieldsOf(cron) is not [.. var times, var day, var month, var weekday] || IsAny(weekday))
            return null;

        var time = string.Join(' ', times);
        var hasSeconds = times.Length == 3;
        if (!hasSeconds && !IsAny(day))
        {
            return $"'{cron}' names days of the month and weekdays. For the days that match either, as in crontab, set two schedules: "
                + $"'{time} {day} {month} *' and '{time} * {month} {weekday}'. For the days that match both, put the seconds first: "
                + $"'0 {time} {day} {month} {weekday}'.";
        }

        // Quartz needs the question mark, and has no weekday 0.
        var numbers = WeekdayNumber().Matches(weekday);
        if (day != "?" || numbers.Count == 0 || numbers.Any(number => int.Parse(number.Value, null) == 0))
            return null;

        var inQuartz = OpenRange().Replace(Named(weekday, sunday: 1), "$0-SAT");
        return $"'{cron}' numbers its weekdays. If 1 is Sunday, as in Quartz, write '{time} ? {month} {inQuartz}'. "
            + $"If 1 is Monday, as in crontab, write '{time} ? {month} {Named(weekday, sunday: 0)}'.";
    }

    private static bool IsAny(string field) => field is "*" or "?";

    private static string Named(string weekdays, int sunday) =>
        WeekdayNumber().Replace(weekdays, number => Weekdays[int.Parse(number.Value, null) - sunday]);

    /// <summary>A number that is neither a step nor the week of the month.</summary>
    [GeneratedRegex("(?<![/#0-9])[0-9]+")]
    private static partial Regex WeekdayNumber();

    /// <summary>The start of a step without an end. Quartz ends it on Saturday, and Cronos on Sunday.</summary>
    [GeneratedRegex("(?<!-)[A-Z]{3}(?=/)")]
    private static partial Regex OpenRange();
}
