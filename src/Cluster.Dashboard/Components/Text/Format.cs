using System.Globalization;

namespace Cluster.Dashboard.Components;

/// <summary>Formats values for display.</summary>
internal static class Format
{
    private static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB"];

    public static string Count(long value) => value.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>A count with its noun: 1 item, 1,024 items.</summary>
    public static string Count(long value, string noun) => $"{Count(value)} {noun}{(value == 1 ? "" : "s")}";

    /// <summary>Summarizes a job's result in the units of its kind.</summary>
    public static string Result(string kind, JobResult result) => kind switch
    {
        JobKinds.WordCount => $"{Count(result.Total, "word")}, {Count(result.Distinct)} different",
        JobKinds.Pipeline => Count(result.Total, "item"),
        _ => Count(result.Distinct, "key"),
    };

    /// <summary>Bytes in decimal units with three significant digits: 883 kB, 4.40 MB.</summary>
    public static string Bytes(double bytes)
    {
        var unit = 0;
        while (bytes >= 999.5 && unit < Units.Length - 1)
        {
            bytes /= 1000;
            unit++;
        }

        var format = (unit, bytes) switch
        {
            (0, _) or (_, >= 99.95) => "0",
            (_, >= 9.995) => "0.0",
            _ => "0.00",
        };
        return $"{bytes.ToString(format, CultureInfo.InvariantCulture)} {Units[unit]}";
    }

    public static string Rate(double bytesPerSecond) => $"{Bytes(bytesPerSecond)}/s";

    public static string Percent(double percent) =>
        $"{percent.ToString(percent is > 0 and < 9.95 ? "0.0" : "0", CultureInfo.InvariantCulture)} %";

    public static string Duration(TimeSpan duration) => NoBreak(duration switch
    {
        { TotalSeconds: < 0 } => "0 ms",
        { TotalSeconds: < 1 } => $"{duration.TotalMilliseconds:0} ms",
        { TotalSeconds: < 60 } => $"{duration.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture)} s",
        { TotalMinutes: < 60 } => $"{duration.Minutes} min {duration.Seconds} s",
        { TotalHours: < 24 } => $"{duration.Hours} h {duration.Minutes} min",
        _ => $"{(int)duration.TotalDays} d {duration.Hours} h",
    });

    public static string Ago(DateTimeOffset then, DateTimeOffset now) => NoBreak((now - then) switch
    {
        { TotalSeconds: < 5 } => "just now",
        { TotalSeconds: < 60 } past => $"{past.Seconds} s ago",
        { TotalMinutes: < 60 } past => $"{past.Minutes} min ago",
        { TotalHours: < 24 } past => $"{(int)past.TotalHours} h ago",
        var past => $"{(int)past.TotalDays} d ago",
    });

    public static string NoBreak(string text) => text.Replace(' ', '\u00A0');

    /// <summary>Formats a time in UTC, because the server does not know the user's time zone.</summary>
    public static string Moment(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Shortens a long ID to its end, where consecutive IDs differ.</summary>
    public static string ShortId(string id) => id.Length <= 16 ? id : $"…{id[^8..]}";

    public static string Inputs(IReadOnlyList<string> paths) => paths switch
    {
        [] => "no input",
        [var only] => FileName(only),
        [var first, ..] => $"{FileName(first)} and {paths.Count - 1} more",
    };

    public static string FileName(string path) => Path.GetFileName(path.TrimEnd('/', '\\')) is { Length: > 0 } name ? name : path;
}
