using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.Formats;

/// <summary>Recognizes a row of totals below a table. Readers keep the row and warn: a company may be called Total.</summary>
internal static partial class TotalsRow
{
    private const int LookedAt = 256;

    /// <summary>Whether the first value of a file's last row labels it as totals.</summary>
    /// <param name="row">The row as it is written, or its first field that is not empty.</param>
    public static bool Is(ReadOnlySpan<char> row) => Label().IsMatch(row[..Math.Min(row.Length, LookedAt)]);

    /// <inheritdoc cref="Is(ReadOnlySpan{char})"/>
    public static bool Is(ReadOnlySpan<byte> row) => Is(Encoding.UTF8.GetString(row[..Math.Min(row.Length, LookedAt)]));

    /// <summary>The warning. Each reader adds how to leave the row out.</summary>
    public static string Warning(string path, long? line) =>
        $"The last row of {path}{(line is null ? "" : $" (line {line})")} looks like a row of totals, and is read as data.";

    [GeneratedRegex(
        """
        ^[\s,;|"]*
        ((grand\ |sub-?)?totals?|sum|summe|gesamt(summe|ergebnis)?|insgesamt|total\ (général|general|geral)
            |totale|totaal|suma|summa|итого|合计|合計|总计)
        [\ :]*($|[,;|"\t\r\n])
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Label();
}
