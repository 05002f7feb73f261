using System.Globalization;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>How long a table keeps the files and commits of old versions. Other engines read the same settings.</summary>
internal static class Retention
{
    public const string FilesSetting = "delta.deletedFileRetentionDuration";
    public const string LogSetting = "delta.logRetentionDuration";
    public const string CleanupSetting = "delta.enableExpiredLogCleanup";

    /// <summary>Also the age below which a file that is not in the log may belong to a running write.</summary>
    public static readonly TimeSpan Standard = TimeSpan.FromDays(7);

    /// <summary>Vacuum may delete the files of an older write. The one-day margin allows for clock skew.</summary>
    public static readonly TimeSpan MaxWriteDuration = Standard - TimeSpan.FromDays(1);

    /// <summary>A stream's file that is merged within this time leaves no tombstone. Vacuum uses the file's age instead.</summary>
    public static readonly TimeSpan ShortLife = TimeSpan.FromHours(1);

    private static readonly TimeSpan Forever = TimeSpan.FromDays(36_500);

    public static TimeSpan OfFiles(LogState state) => state.Setting(FilesSetting) is { } text ? Parse(text) : Standard;

    public static TimeSpan OfLog(LogState state) =>
        KeepsLog(state) ? Forever : state.Setting(LogSetting) is { } text ? Parse(text) : TimeSpan.FromDays(30);

    /// <summary>Whether the table's owner has asked to keep every commit as it is.</summary>
    public static bool KeepsLog(LogState state) => bool.TryParse(state.Setting(CleanupSetting), out var isCleaned) && !isCleaned;

    public static void CheckWriteDuration(string table, TimeSpan duration)
    {
        if (duration > MaxWriteDuration)
            throw new TableException($"The write to {table} took more than {MaxWriteDuration.Days} days, and had no effect. Divide it.");
    }

    /// <summary>Parses a string such as <c>interval 2 weeks</c>. An unrecognized format means unlimited retention.</summary>
    private static TimeSpan Parse(string text)
    {
        var words = text.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries).SkipWhile(word => word == "interval");
        if (words.ToArray() is not [var number, var unit] || !uint.TryParse(number, CultureInfo.InvariantCulture, out var count))
            return Forever;

        var seconds = unit.TrimEnd('s') switch
        {
            "second" => 1,
            "minute" => TimeSpan.SecondsPerMinute,
            "hour" => TimeSpan.SecondsPerHour,
            "day" => TimeSpan.SecondsPerDay,
            "week" => 7 * TimeSpan.SecondsPerDay,
            _ => Forever.TotalSeconds,
        };
        return TimeSpan.FromSeconds(Math.Min(count * seconds, Forever.TotalSeconds));
    }
}
