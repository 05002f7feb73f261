using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.Formats;

/// <summary>Recognizes the label of a row of totals. Only <see cref="RunningTotals"/> tells it from a company called Total.</summary>
internal static partial class TotalsRow
{
    /// <summary>How many of a row's first values may be its label, as in <c>North,Total,30</c>.</summary>
    public const int LabelFields = 2;

    /// <summary>The words that begin or end a label, as a regular expression.</summary>
    public const string Words = "(sub-?|sous-)?total[es]?|totaal|sum|suma|summa|(zwischen|gesamt)?summe|(ins)?gesamt|(gesamt)?ergebnis"
        + "|итого|合计|合計|总计|小计|小計";

    private const int MaxLabelLength = 64;

    // Each word has one of these parts. Searching for them is much faster than matching the words.
    private static readonly SearchValues<string> Stems =
        SearchValues.Create(["tota", "sum", "gesamt", "ergebnis"], StringComparison.OrdinalIgnoreCase);

    // Each of the other words has one of these letters. In UTF-8, they begin with D0 or E8.
    private static readonly SearchValues<char> OtherLetters = SearchValues.Create("гГ计計");

    /// <summary>Whether a field is a label such as Total, Grand Total, North Total or Total 2024.</summary>
    public static bool IsLabel(ReadOnlySpan<char> field) =>
        field.Length <= MaxLabelLength && (field.ContainsAny(Stems) || field.ContainsAny(OtherLetters)) && Label().IsMatch(field);

    /// <inheritdoc cref="IsLabel(ReadOnlySpan{char})"/>
    public static bool IsLabel(ReadOnlySpan<byte> field) =>
        field.Length is >= 3 and <= MaxLabelLength && !(field[0] <= '9' && field[^1] <= '9') && IsDecodedLabel(field);

    /// <summary>False if no field of many rows can be a label. This is much faster than asking for each.</summary>
    public static bool MayHaveLabel(ReadOnlySpan<byte> rows)
    {
        Span<char> part = stackalloc char[4096];
        for (var at = 0; at < rows.Length; at += part.Length - MaxLabelLength)
        {
            var bytes = rows.Slice(at, Math.Min(part.Length, rows.Length - at));
            if (bytes.ContainsAny((byte)0xD0, (byte)0xE8) || part[..Encoding.Latin1.GetChars(bytes, part)].ContainsAny(Stems))
                return true;
        }
        return false;
    }

    /// <summary>Whether one of the first values of a row is a label.</summary>
    public static bool HasLabel(CsvTokenizer row)
    {
        if (!row.MayHaveLabel())
            return false;

        for (int column = 0, values = 0; column < row.Count && values < LabelFields; column++)
        {
            var field = row[column];
            if (IsLabel(field))
                return true;
            values += field.IsEmpty ? 0 : 1;
        }
        return false;
    }

    private static bool IsDecodedLabel(ReadOnlySpan<byte> field)
    {
        Span<char> text = stackalloc char[MaxLabelLength];
        return IsLabel(text[..Encoding.UTF8.GetChars(field, text)]);
    }

    [GeneratedRegex(
        $@"^ *({Words})( |:|$)| ({Words})[ :]*$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Label();
}
