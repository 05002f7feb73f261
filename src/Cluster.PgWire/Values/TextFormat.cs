using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>PostgreSQL's text format of values.</summary>
internal static partial class TextFormat
{
    public static string Of(object value, PgType? type = null) => value switch
    {
        // Clients written in C would end the string there.
        string text when text.Contains('\0') => throw new PgException(
            SqlState.InvalidCharacter, "A string has a zero character, which PostgreSQL's text cannot hold. Select encode(column)."),
        string text => text,
        bool flag => flag ? "t" : "f",
        byte[] bytes => $"\\x{Convert.ToHexStringLower(bytes)}",
        double or float => Convert.ToString(value, CultureInfo.InvariantCulture)!.Replace('E', 'e'),
        List<object?> items when type?.Element is not null => $"{{{string.Join(',', items.Select(Element))}}}",
        List<object?> or PgObject => Json(value),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    /// <summary>Splits a one-dimensional array into its elements.</summary>
    public static List<string?> ReadArray(string text) => ArrayText().Match(text) is { Success: true } array
        ? [.. array.Groups["item"].Captures.Select(item => item.Value.TrimEnd(' ', '\t', '\n', '\v', '\f', '\r') switch
        {
            ['"', .. var quoted, '"'] => Escape().Replace(quoted, "$1"),
            var bare => bare.Equals("NULL", StringComparison.OrdinalIgnoreCase) ? null : bare,
        })]
        : throw new PgException(SqlState.InvalidText, "An array parameter must have one dimension, as in {1,2} or {\"a b\",NULL}.");

    private static string Element(object? item) =>
        item is null ? "NULL"
        : Of(item) is var text && !NeedsQuotes().IsMatch(text) ? text
        : $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string Json(object? value) => value switch
    {
        null => "null",
        bool flag => flag ? "true" : "false",
        string text => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"",
        long or PgNumber or (>= double.MinValue and <= double.MaxValue) or (>= float.MinValue and <= float.MaxValue) => Of(value),
        List<object?> items => $"[{string.Join(',', items.Select(Json))}]",
        PgObject fields => $"{{{string.Join(',', fields.Entries.Select(entry => $"{Json(entry.Key)}:{Json(entry.Value)}"))}}}",
        _ => Json(Of(value)),
    };

    [GeneratedRegex("""^(null)?$|[\s{},"\\]""", RegexOptions.IgnoreCase)]
    private static partial Regex NeedsQuotes();

    [GeneratedRegex(
        """^\{(?>(?>[ \t-\r]*)(?<item>(?>"(?>[^"\\]+|\\.)*"[ \t-\r]*|[^{},"\\]+))(?:,(?!\})|(?=\})))*\}\z""", RegexOptions.Singleline)]
    private static partial Regex ArrayText();

    [GeneratedRegex(@"\\(.)", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
