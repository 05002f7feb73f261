using System.Buffers;
using System.Collections.Frozen;
using System.Text;

namespace Cluster.Formats;

/// <summary>Common markers for a missing number, date or boolean. In a text column they are ordinary values.</summary>
internal static class MissingValues
{
    private const int MaxLength = 9;

    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Markers = Lookup(
        "-", "?", "NA", "N/A", "<NA>", "NULL", "None", "\\N", "NaN", "-NaN", "1.#IND", "-1.#IND", "1.#QNAN", "-1.#QNAN",
        "#N/A", "#N/A N/A", "#NA", "#DIV/0!");

    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> NotFinite =
        Lookup("NaN", "inf", "-inf", "Infinity", "-Infinity");

    public static IEnumerable<string> All => Markers.Set;

    /// <summary>Whether a field is empty or marks a missing value, in upper or lower case.</summary>
    public static bool Contains(ReadOnlySpan<char> field) => field.IsEmpty || (!char.IsAsciiDigit(field[^1]) && Markers.Contains(field));

    /// <inheritdoc cref="Contains(ReadOnlySpan{char})"/>
    public static bool Contains(ReadOnlySpan<byte> field) => field.IsEmpty || (!char.IsAsciiDigit((char)field[^1]) && Has(Markers, field));

    /// <summary>Whether a field is NaN or infinite. A floating-point column keeps these values.</summary>
    public static bool IsNotFinite(ReadOnlySpan<char> field) => NotFinite.Contains(field);

    /// <inheritdoc cref="IsNotFinite(ReadOnlySpan{char})"/>
    public static bool IsNotFinite(ReadOnlySpan<byte> field) => Has(NotFinite, field);

    private static bool Has(FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> set, ReadOnlySpan<byte> field)
    {
        Span<char> text = stackalloc char[MaxLength];
        return field.Length <= MaxLength
            && Ascii.ToUtf16(field, text, out var length) == OperationStatus.Done && set.Contains(text[..length]);
    }

    private static FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Lookup(params string[] texts) =>
        texts.ToFrozenSet(StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();
}
