using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>A session's time zone other than UTC.</summary>
/// <param name="Name">The value of the setting TimeZone.</param>
/// <param name="Rules">The rules of a named zone, or null for a fixed offset.</param>
/// <param name="Offset">The fixed offset, east of Greenwich.</param>
internal sealed partial record SessionZone(string Name, TimeZoneInfo? Rules, TimeSpan Offset)
{
    private const int MaxHours = 15;
    private static readonly DateTime Epoch = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Reads a name, a number of hours, an interval or a POSIX offset. Returns null for UTC.</summary>
    public static SessionZone? Parse(string text, Func<string, TimeZoneInfo?> findZone)
    {
        if (Utc().IsMatch(text))
            return null;

        if (FixedOffset().Match(text) is { Success: true, Groups: var parts } && Number(parts["hours"]) <= MaxHours)
        {
            var minutes = (int)(60 * Number(parts["hours"]) + Number(parts["minutes"]));
            var written = TimeSpan.FromMinutes(parts["sign"].Value == "-" ? -minutes : minutes);

            // POSIX counts westward, so GMT-1 and '-01:00' are the zone of Berlin in winter.
            var isPosix = parts["name"].Success || (parts["minutes"].Success && !parts["interval"].Success);
            return isPosix ? new(text.ToUpperInvariant(), null, -written) : new($"<{TextOf(written)}>{TextOf(-written)}", null, written);
        }

        return ZoneName().IsMatch(text) && findZone(text) is { } rules
            ? new(rules.Id.Equals(text, StringComparison.OrdinalIgnoreCase) ? rules.Id : text, rules, default)
            : throw new PgException(SqlState.InvalidArgument, $"'{text}' is not a known time zone. Give a name such as Europe/Berlin.");

        static double Number(Group digits) => digits.Success ? double.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    /// <summary>Formats an offset as PostgreSQL does, such as <c>+01</c> or <c>-03:30</c>.</summary>
    public static string TextOf(TimeSpan offset) => (offset < TimeSpan.Zero ? "-" : "+")
        + offset.ToString(offset.Seconds != 0 ? @"hh\:mm\:ss" : offset.Minutes != 0 ? @"hh\:mm" : "hh", CultureInfo.InvariantCulture);

    /// <summary>Gives the instants of a result the offsets with which their text is written.</summary>
    public ResultSet Show(ResultSet result) => result.Columns.Any(column => (column.Type.Element ?? column.Type).Name == "timestamptz")
        ? result with { Rows = result.Rows.Select(row => Array.ConvertAll(row, ShowValue)) }
        : result;

    private object? ShowValue(object? value) => value switch
    {
        PgTimestamp { IsUtc: true } instant => instant with { Offset = Rules?.GetUtcOffset(TimeOf(instant)) ?? Offset },
        List<object?> items => items.ConvertAll(ShowValue),
        _ => value,
    };

    private static DateTime TimeOf(PgTimestamp instant) =>
        new((long)Int128.Clamp(Epoch.Ticks + (Int128)instant.Microseconds * 10, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc);

    [GeneratedRegex(@"^((etc/)?(utc|gmt)|[-+]?00?(:00)?)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Utc();

    [GeneratedRegex(
        @"^((?<interval>interval )|(?<name>[A-Za-z]{3,6}|<[-+:0-9]{1,6}>))?"
        + @"(?<sign>[-+])?(?<hours>[0-9]{1,2})(:(?<minutes>[0-5][0-9]))?\z|^(?<sign>[-+])?(?<hours>[0-9]{1,2}\.[0-9]{1,2})\z")]
    private static partial Regex FixedOffset();

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9_+/-]{0,63}\z")]
    private static partial Regex ZoneName();
}
