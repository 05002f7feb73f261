using System.Globalization;

namespace Cluster.Sql.Protocol;

/// <summary>Converts the constants of a <see cref="RowFilter"/>. Each method returns null unless DuckDB certainly agrees.</summary>
internal static class FilterValues
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd", "yyyy-MM-dd HH:mm:ss.FFFFFF", "yyyy-MM-dd'T'HH:mm:ss.FFFFFF"];

    public static decimal? Number(object? value) => value is sbyte or byte or short or ushort or int or uint or long or decimal
        ? Convert.ToDecimal(value, CultureInfo.InvariantCulture)
        : null;

    public static DateOnly? Date(object? value) =>
        value is string text && DateOnly.TryParseExact(text, TimeFormats[0], CultureInfo.InvariantCulture, default, out var date)
            ? date
            : value as DateOnly?;

    /// <summary>A time in UTC, the time zone of all queries. DuckDB has no fractions of a microsecond.</summary>
    public static DateTime? Time(object? value) => value switch
    {
        DateTime { Nanosecond: 0 } time => time,
        DateTimeOffset { Nanosecond: 0, TotalOffsetMinutes: 0 } time => time.UtcDateTime,
        DateOnly date => date.ToDateTime(TimeOnly.MinValue),
        string text when DateTime.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, default, out var time) => time,
        _ => null,
    };
}
