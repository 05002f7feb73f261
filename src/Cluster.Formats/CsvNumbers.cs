using System.Buffers;
using System.Globalization;
using System.Numerics;

namespace Cluster.Formats;

/// <summary>
/// Reads numbers as people, spreadsheets and accounting programs write them: 1234.5, 1,234.5, 1.234,5 and 1 234,5; -5, 5- and (5).
/// </summary>
/// <param name="decimalComma">Whether the comma is the decimal mark; null to infer it from each number.</param>
/// <param name="separator">The field separator. Spreadsheets that write a semicolon write decimal commas.</param>
internal readonly struct CsvNumbers(bool? decimalComma, char separator)
{
    private const int MaxNumberLength = 128;
    private const int GroupDigits = 3;

    /// <summary>The typographic minus sign.</summary>
    private const char Minus = '\u2212';

    private const string Signs = "+-()\u2212";

    private static readonly SearchValues<char> Plain = SearchValues.Create("0123456789-");

    /// <summary>The other thousands separators: spaces of various widths, and apostrophes.</summary>
    private static readonly SearchValues<char> Spaces = SearchValues.Create(" \u00A0\u202F\u2009'\u2019");

    /// <summary>True for 1,234 and, between semicolons, 1.234: a thousand or one and a fraction.</summary>
    public bool IsAmbiguous(ReadOnlySpan<char> text)
    {
        if (decimalComma is not null)
            return false;

        // Ignore the signs and units around the digits.
        var mark = text.IndexOfAny('.', ',');
        if (mark < 0 || text.IndexOfAnyInRange('0', '9') is not (>= 0 and var first))
            return false;

        text = text[first..(text.LastIndexOfAnyInRange('0', '9') + 1)];
        mark -= first;
        if (mark <= 0 || mark >= text.Length)
            return false;

        var mayBeEitherMark = text[mark] == ',' || separator == ';';
        return mayBeEitherMark && text.LastIndexOfAny('.', ',') == mark && IsGrouped(text, text[mark]);
    }

    /// <summary>Reads a number without a unit.</summary>
    public bool TryParse<T>(ReadOnlySpan<char> text, out T value)
        where T : struct, INumber<T> =>
        text is not [.., '-'] && !text.ContainsAnyExcept(Plain)
            ? T.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value)
            : TryParseMarked(text, "", out value);

    /// <summary>Reads a number that may have a unit: 12% is 0.12, and $5, -$5, ($5) and 5 € are amounts.</summary>
    /// <param name="text">The text.</param>
    /// <param name="value">The number.</param>
    /// <param name="unit">The percent or currency sign, or zero. See <see cref="ColumnUnit"/>.</param>
    public bool TryParse<T>(ReadOnlySpan<char> text, out T value, out char unit)
        where T : struct, INumber<T>
    {
        unit = default;
        return TryParse(text, out value) || TryParseWithUnit(text, out value, out unit);
    }

    private bool TryParseWithUnit<T>(ReadOnlySpan<char> text, out T value, out char unit)
        where T : struct, INumber<T>
    {
        (value, unit) = (default, default);
        var (first, last) = (text.IndexOfAnyInRange('0', '9'), text.LastIndexOfAnyInRange('0', '9'));
        if (first < 0 || text.Length > MaxNumberLength)
            return false;

        Span<char> bare = stackalloc char[MaxNumberLength];
        var length = 0;
        for (var i = 0; i < text.Length; i++)
        {
            var (letter, isOutside) = (text[i], i < first || i > last);
            var isUnit = letter == '%' ? i > last : isOutside && char.GetUnicodeCategory(letter) == UnicodeCategory.CurrencySymbol;
            if (isUnit && unit == default)
                unit = letter;
            else if (!(isOutside && char.IsWhiteSpace(letter)))
                bare[length++] = letter;
        }

        // An exponent rounds once; a division by 100 would round twice.
        return unit != default && TryParseMarked(bare[..length], unit == '%' ? "e-2" : "", out value);
    }

    private bool TryParseMarked<T>(ReadOnlySpan<char> text, ReadOnlySpan<char> exponent, out T value)
        where T : struct, INumber<T>
    {
        value = default;
        var isNegative = text is ['(', .., ')'] or [.., '-' or Minus];
        text = text is ['(', .., ')'] ? text[1..^1] : isNegative ? text[..^1] : text;
        Span<char> plain = stackalloc char[MaxNumberLength + 3];
        var length = 0;
        var point = DecimalMark(text);
        var space = text.IndexOfAny(Spaces);
        var group = space >= 0 ? text[space] : point == ',' ? '.' : ',';
        var end = text.LastIndexOf(point);
        var whole = end < 0 ? text : text[..end];
        if (text.Length > MaxNumberLength || (whole.Contains(group) && !IsGrouped(whole, group)))
            return false;
        if (end >= 0 && (text[(end + 1)..].Contains(group) || whole.Contains(point)))
            return false;

        foreach (var letter in text)
        {
            if (letter != group)
                plain[length++] = letter == point ? '.' : letter == Minus ? '-' : letter;
        }

        exponent.CopyTo(plain[length..]);
        var isRead = T.TryParse(plain[..(length + exponent.Length)], NumberStyles.Float, CultureInfo.InvariantCulture, out value);
        if (isNegative && isRead)
        {
            // A positive result means that the text had two signs, or that the type is unsigned.
            value = T.Zero - value;
            isRead = value <= T.Zero;
        }

        return isRead;
    }

    /// <summary>The last point or comma, unless it repeats and so must be a thousands separator.</summary>
    private char DecimalMark(ReadOnlySpan<char> text)
    {
        if (decimalComma is { } isComma)
            return isComma ? ',' : '.';

        var last = text.LastIndexOfAny('.', ',');
        if (last < 0)
            return '.';

        var other = text[last] == ',' ? '.' : ',';
        return text[..last].Contains(text[last]) ? other : text[last];
    }

    /// <summary>Whether the mark separates groups of three digits, as in 1,234,567.</summary>
    private static bool IsGrouped(ReadOnlySpan<char> text, char mark)
    {
        text = text.TrimStart(Signs);
        var first = text.IndexOf(mark);
        if (first is < 1 or > GroupDigits || text[0] == '0' || text[..first].ContainsAnyExceptInRange('0', '9'))
            return false;

        for (text = text[first..]; !text.IsEmpty; text = text[(GroupDigits + 1)..])
        {
            if (text.Length < GroupDigits + 1 || text[0] != mark || text.Slice(1, GroupDigits).ContainsAnyExceptInRange('0', '9'))
                return false;
        }

        return true;
    }
}
