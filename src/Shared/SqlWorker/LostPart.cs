using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Cluster.Sql.Protocol;

/// <summary>A part of a value that DuckDB and PostgreSQL drop without an error when they convert its text to another type.</summary>
/// <param name="Name">What a message calls it.</param>
/// <param name="Pattern">Finds it in a text. It means the same to .NET and to DuckDB.</param>
internal sealed record LostPart(string Name, string Pattern)
{
    public static readonly LostPart Fraction = new("its fraction", @"\.\d*[1-9]\d*\s*$");
    public static readonly LostPart Digits = new("digits", @"^\s*[-+]?\d{8,}\s*$");
    public static readonly LostPart TimeOfDay = new("its time of day", @"[T ](\d*[1-9]\d*:|0+:[\d:.+-]*[1-9])");
    public static readonly LostPart Date = new("its date", @"\d[-/]\d+[-/]");
    public static readonly LostPart Offset = new("its offset", @":\d\d(\.\d+)? ?[-+][0:]*[1-9]");

    /// <summary>DuckDB reads 15-01-24 as a day in the year 15.</summary>
    public const string ShortYear = @"^\s*\d{1,3}[-/\\ ]\d";

    public const string NoYear = "does not begin with a year of four digits. Write a date as in 2026-01-31, or read it with strptime.";

    public static bool IsInteger(string type) => type.EndsWith("INT", StringComparison.Ordinal) || type is "INTEGER" or "UINTEGER";

    public static bool IsNumber(string type) => IsInteger(type) || type is "FLOAT" or "DOUBLE" || FileColumn.AsDecimal(type) is not null;

    public static bool HasDate(string type) => type == "DATE" || type.StartsWith("TIMESTAMP", StringComparison.Ordinal);

    /// <summary>The parts of a date or time that a type has no room for.</summary>
    public static LostPart[] OfTimes(string type) => type switch
    {
        "DATE" => [TimeOfDay],
        "TIME" => [Date, Offset],
        "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" => [Offset],
        _ => [],
    };

    /// <summary>Returns the part that a type would drop from a text, or null. A floating-point type may round a fraction.</summary>
    public static LostPart? Of(string text, string type)
    {
        var invariant = CultureInfo.InvariantCulture;
        if (type is "FLOAT" or "DOUBLE" && Digits.IsIn(text) && BigInteger.TryParse(text, invariant, out var integer))
        {
            var kept = type == "FLOAT" ? float.Parse(text, invariant) : double.Parse(text, invariant);
            return double.IsFinite(kept) && new BigInteger(kept) == integer ? null : Digits;
        }

        var scale = IsInteger(type) ? 0 : FileColumn.AsDecimal(type)?.Scale;
        if (scale <= 28 && decimal.TryParse(text, NumberStyles.Float, invariant, out var number))
            return Math.Round(number, scale.Value) == number ? null : scale == 0 ? Fraction : Digits;

        return Array.Find(OfTimes(type), part => part.IsIn(text));
    }

    public static bool HasShortYear(string text) => Regex.IsMatch(text, ShortYear);

    private bool IsIn(string text) => Regex.IsMatch(text, Pattern);
}
