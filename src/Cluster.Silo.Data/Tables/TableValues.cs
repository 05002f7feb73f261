using System.Globalization;

namespace Cluster.Silo.Tables;

/// <summary>The values of partitions and statistics: bool, long, double, decimal, string, DateOnly, and DateTime in UTC.</summary>
internal static class TableValues
{
    private const int DecimalDigits = 28;
    private const DateTimeStyles InUtc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly string[] TimeFormats = ["yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFzz"];

    /// <summary>Parses Delta Lake's or DuckDB's text. Returns null for a value that cannot be held exactly, and for NaN.</summary>
    public static object? Parse(string type, string text) => type switch
    {
        "string" => text,
        "boolean" => bool.TryParse(text, out var flag) ? flag : text switch { "0" => false, "1" => true, _ => null },
        "float" when float.TryParse(text, NumberStyles.Float, Invariant, out var single) && !float.IsNaN(single) => (double)single,
        "double" when double.TryParse(text, NumberStyles.Float, Invariant, out var number) && !double.IsNaN(number) => number,
        "date" when DateOnly.TryParseExact(text, "yyyy-MM-dd", Invariant, DateTimeStyles.None, out var day) => day,
        "timestamp" or "timestamp_ntz" when DateTime.TryParseExact(text.Replace('T', ' '), TimeFormats, Invariant, InUtc, out var time) =>
            time,
        _ when TableTypes.IsInteger(type) && long.TryParse(text, NumberStyles.AllowLeadingSign, Invariant, out var integer) => integer,
        _ when TableTypes.AsDecimal(type) is not null && FitsDecimal(text)
            && decimal.TryParse(text, NumberStyles.Float, Invariant, out var exact) => exact,
        _ => null,
    };

    /// <summary>Compares two values of one column. Strings compare as their UTF-8 bytes do.</summary>
    public static int Compare(object left, object right) =>
        left is string text ? CompareText(text, (string)right) : ((IComparable)left).CompareTo(right);

    public static int CompareText(ReadOnlySpan<char> left, ReadOnlySpan<char> right)
    {
        var same = left.CommonPrefixLength(right);
        return same == left.Length || same == right.Length ? left.Length - right.Length : Rank(left[same]) - Rank(right[same]);

        static int Rank(char unit) => char.IsSurrogate(unit) ? unit + char.MaxValue : unit;
    }

    /// <summary>Whether parsing keeps every digit. Spark writes small numbers with an exponent, and zero as 0E-18.</summary>
    private static bool FitsDecimal(string text)
    {
        var parts = text.Split('E', 'e');
        var shift = parts is [not "0", var power] && long.TryParse(power, Invariant, out var exponent) ? Math.Min(exponent, 0) : 0;
        return parts[0].Count(char.IsAsciiDigit) <= DecimalDigits + shift;
    }
}
