using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Unicode;

namespace Cluster.Formats;

/// <summary>Parses UTF-8 numbers with a decimal point or comma. Uncommon formats fall back to <see cref="CsvNumbers"/>.</summary>
internal static class NumberText
{
    private const int MaxLength = 64;

    private const int MaxDigits = 19;
    private const long MaxExactInteger = 1L << 53;

    // All of these are exact.
    private static readonly double[] Powers =
        [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19];

    /// <summary>Reads a number.</summary>
    /// <param name="text">The text, in UTF-8.</param>
    /// <param name="decimalComma">Whether the decimal sign is a comma.</param>
    /// <param name="number">The number.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, bool decimalComma, out double number) =>
        TryParseShort(text, decimalComma ? (byte)',' : (byte)'.', out number) || TryParseOther(text, decimalComma, out number);

    /// <summary>Whether a text is a number with either decimal sign, perhaps with a unit.</summary>
    public static bool IsNumber(ReadOnlySpan<byte> text)
    {
        if (TryParseShort(text, (byte)'.', out _))
            return true;
        if (text.Length > MaxLength || !text.ContainsAnyInRange((byte)'0', (byte)'9'))
            return false;
        Span<char> letters = stackalloc char[MaxLength];
        letters = letters[..Encoding.UTF8.GetChars(text, letters)];
        return new CsvNumbers(false, ';').TryParse(letters, out double _, out _)
            || new CsvNumbers(true, ';').TryParse(letters, out double _, out _);
    }

    private static bool TryParseOther(ReadOnlySpan<byte> text, bool decimalComma, out double number)
    {
        number = 0;
        // Text that starts with a letter is not a number: "Infinity" may be a name.
        if (text.IsEmpty || text.Length > MaxLength || char.IsAsciiLetter((char)text[0]))
            return false;
        if (!decimalComma && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number))
            return double.IsFinite(number);

        Span<char> letters = stackalloc char[MaxLength];
        return Utf8.ToUtf16(text, letters, out _, out var length, replaceInvalidSequences: false) == OperationStatus.Done
            && new CsvNumbers(decimalComma, ';').TryParse(letters[..length], out number) && double.IsFinite(number);
    }

    /// <summary>Reads a number of few digits. The digits and the power of ten are exact, so one division rounds correctly.</summary>
    public static bool TryParseShort<T>(ReadOnlySpan<T> text, T sign, out double number)
        where T : struct, IBinaryInteger<T>
    {
        number = 0;
        if (text.IsEmpty)
            return false;

        // Handle the minus sign without a branch, which would be unpredictable.
        var first = uint.CreateTruncating(text[0]);
        var minus = first == '-' ? 1 : 0;
        text = text[(minus + (first == '+' ? 1 : 0))..];
        var (digits, point) = (0UL, -1);
        for (var i = 0; i < text.Length; i++)
        {
            var digit = uint.CreateTruncating(text[i]) - '0';
            if (digit <= 9)
                digits = digits * 10 + digit;
            else if (text[i] == sign && point < 0)
                point = i;
            else
                return false;
        }
        var count = point < 0 ? text.Length : text.Length - 1;
        if (count is 0 or > MaxDigits || digits > MaxExactInteger)
            return false;
        number = (long)digits / Powers[point < 0 ? 0 : count - point] * (1 - 2 * minus);
        return true;
    }
}
