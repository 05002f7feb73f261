using Cluster.Formats;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>How a column of a text file is read for its target, instead of by its inferred type.</summary>
/// <param name="ReadAs">The type that the reader gives: VARCHAR, or a nested type with VARCHAR in it.</param>
/// <param name="IsNumber">Whether the text is a number in invariant form, instead of the file's raw text.</param>
/// <param name="Value">The expression for the table's value, in which <see cref="Read"/> marks the value that was read.</param>
internal sealed record TypedColumn(string ReadAs, bool IsNumber, string Value)
{
    public const string Read = "\"cluster read\"";

    /// <summary>Text with NULL for the markers of missing values.</summary>
    public static string WithoutMarkers(string text)
    {
        var markers = MissingValues.All.Where(marker => !MissingValues.IsNotFinite(marker)).Select(marker => marker.ToUpperInvariant());
        return $"CASE WHEN upper({text}) NOT IN ({string.Join(", ", markers.Append("").Select(SqlText.Quoted))}) THEN {text} END";
    }

    /// <summary>A number's text without a negative exponent. DuckDB casts '5e-10' to the DECIMAL 0.01.</summary>
    public static string Digits(string text) => $"CASE WHEN contains({text}, 'e-') OR contains({text}, 'E-') "
        + $"THEN coalesce(TRY_CAST({text} AS DECIMAL(38,37))::VARCHAR, {text}) ELSE {text} END";

    /// <summary>Casts text to a number. DuckDB parses a decimal of more than 18 digits a hundred times slower than a shorter one.</summary>
    public static string Cast(string text, string type, string cast = "CAST")
    {
        var exact = $"{cast}({Digits(text)} AS {type})";
        if (FileColumn.AsDecimal(type) is not ( > 18, var scale))
            return exact;

        var (places, fraction) = scale <= 8 ? (scale, "*") : (8, "{0,8}");
        return $@"CASE WHEN regexp_full_match({text}, '-?\d{{1,{17 - places}}}(\.\d{fraction})?') "
            + $"THEN {cast}(({text})::DECIMAL(18,{places}) AS {type}) ELSE {exact} END";
    }

    /// <summary>Applies <see cref="Value"/> to the expression for the raw value.</summary>
    public string Of(string read) => Value.Replace(Read, $"({read})", StringComparison.Ordinal);
}
