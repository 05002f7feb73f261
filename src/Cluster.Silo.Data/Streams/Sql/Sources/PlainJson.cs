using System.Buffers;
using System.Buffers.Text;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Text;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>
/// Recognizes, in one pass and without allocating, the usual records that DuckDB may read as they are. It rejects whatever is in doubt, and
/// <see cref="RecordCheck"/> then decides. The text must be valid UTF-8.
/// </summary>
/// <remarks>Each method takes the position of a token, and returns the one after it. A failure, <see cref="No"/>, is passed on.</remarks>
internal static class PlainJson
{
    private const int MaxFields = 64;
    private const int No = -1;

    private static readonly SearchValues<byte> Hex = SearchValues.Create("0123456789abcdefABCDEF"u8);

    public static bool Fits(ReadOnlySpan<byte> json, FieldType record) => Struct(json, 0, record) == json.Length;

    /// <summary>The position of the next quote, backslash or control character. Most strings are too short to pay for a call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int NextSpecial(ReadOnlySpan<byte> json, int at)
    {
        for (; at <= json.Length - Vector128<byte>.Count; at += Vector128<byte>.Count)
        {
            var bytes = Vector128.Create(json.Slice(at, Vector128<byte>.Count));
            var found = Vector128.Equals(bytes, Vector128.Create((byte)'"')) | Vector128.Equals(bytes, Vector128.Create((byte)'\\'))
                | Vector128.LessThan(bytes, Vector128.Create((byte)' '));
            if (found.ExtractMostSignificantBits() is not 0 and var bits)
                return at + BitOperations.TrailingZeroCount(bits);
        }

        while (Peek(json, at) is >= ' ' and not ('"' or '\\'))
            at++;

        return at;
    }

    private static bool IsDate(ReadOnlySpan<byte> text)
    {
        if (text is not [_, _, _, _, (byte)'-', _, _, (byte)'-', _, _])
            return false;
        var (century, year, month, day) = (Pair(text, 0), Pair(text, 2), Pair(text, 5), Pair(text, 8));
        var isMonth = century >= 10 && year >= 0 && month is >= 1 and <= 12;
        if (!isMonth || day < 1)
            return false;
        return day <= 28 || day <= DateTime.DaysInMonth((century * 100) + year, month);
    }

    private static bool IsTime(ReadOnlySpan<byte> text)
    {
        if (text is not [_, _, (byte)':', _, _, (byte)':', _, _, .. var rest])
            return false;
        var isOnClock = Pair(text, 0) is >= 0 and < 24 && Pair(text, 3) is >= 0 and < 60 && Pair(text, 6) is >= 0 and < 60;
        return isOnClock && (rest.IsEmpty || IsFraction(rest));
    }

    private static bool IsFraction(ReadOnlySpan<byte> text) =>
        text is [(byte)'.', _, ..] and { Length: <= 8 } && !text[1..].ContainsAnyExceptInRange((byte)'0', (byte)'9');

    /// <summary>DuckDB would drop any other offset from a TIMESTAMP.</summary>
    private static bool IsTimestamp(ReadOnlySpan<byte> text)
    {
        if (text.Length < 19 || !IsDate(text[..10]) || text[10] is not ((byte)'T' or (byte)' '))
            return false;
        var offsetLength = text[^1] == 'Z' ? 1 : text.EndsWith("+00:00"u8) ? 6 : 0;
        return IsTime(text[11..^offsetLength]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Pair(ReadOnlySpan<byte> text, int at) =>
        (uint)(text[at] - '0') < 10 && (uint)(text[at + 1] - '0') < 10 ? ((text[at] - '0') * 10) + text[at + 1] - '0' : -1;

    /// <summary>The field that a key names exactly; the number of fields for a key that names none; -1 if in doubt.</summary>
    private static int Find(FieldType[] fields, ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < fields.Length; i++)
        {
            if (key.SequenceEqual(fields[i].Utf8Name))
                return i;

            if (Ascii.EqualsIgnoreCase(key, fields[i].Utf8Name))
                return -1;
        }

        return Ascii.IsValid(key) ? fields.Length : -1;
    }

    private static int Struct(ReadOnlySpan<byte> json, int at, FieldType type)
    {
        var fields = type.Children;
        var (seen, expected) = (0UL, 0);
        for (at = fields.Length > MaxFields ? No : Take(json, at, '{'); at != No; at = Take(json, at, ','))
        {
            var index = expected;
            if (index < fields.Length && fields[index].Key is var key && json[at..].StartsWith(key))
                at += key.Length;
            else
                (index, at) = OtherKey(json, at, fields);

            at = Take(json, at, ':');
            if (index == fields.Length)
            {
                at = type.IsWhole ? No : Scalar(json, at);
            }
            else
            {
                at = index < 0 || (seen & (1UL << index)) != 0 ? No : Value(json, at, fields[index]);
                (seen, expected) = (seen | (1UL << index), index + 1);
            }

            if (Peek(json, at) == '}')
                return Take(json, at, '}');
        }

        return No;
    }

    private static (int Index, int At) OtherKey(ReadOnlySpan<byte> json, int at, FieldType[] fields) =>
        Peek(json, at) == '"' && NextSpecial(json, at + 1) is var end && Peek(json, end) == '"'
            ? (Find(fields, json[(at + 1)..end]), end + 1)
            : (No, No);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Value(ReadOnlySpan<byte> json, int at, FieldType type) => type.Kind switch
    {
        _ when Peek(json, at) == 'n' => Take(json, at, "null"u8),
        FieldKind.Text => Quoted(json, at),
        FieldKind.Boolean => Peek(json, at) is 't' or 'f' ? Scalar(json, at) : No,
        FieldKind.Exact => Peek(json, at) != '-' || type.IsSigned ? Number(json, at, type.SafeDigits, type.Scale) : No,
        FieldKind.Floating => Number(json, at, type.SafeDigits, int.MaxValue),
        FieldKind.Json => Scalar(json, at),
        FieldKind.List => Items(json, at, type.Children[0]),
        FieldKind.Struct => Struct(json, at, type),
        _ => Quoted(json, at) is not No and var end && IsText(json[(at + 1)..(end - 1)], type.Kind) ? end : No,
    };

    private static bool IsText(ReadOnlySpan<byte> text, FieldKind kind) => kind switch
    {
        FieldKind.Timestamp => IsTimestamp(text),
        FieldKind.Date => IsDate(text),
        FieldKind.Time => IsTime(text),
        FieldKind.Uuid => Utf8Parser.TryParse(text, out Guid _, out var length) && length == text.Length,
        _ => false,
    };

    private static int Scalar(ReadOnlySpan<byte> json, int at) => Peek(json, at) switch
    {
        '"' => Quoted(json, at),
        'n' => Take(json, at, "null"u8),
        't' => Take(json, at, "true"u8),
        'f' => Take(json, at, "false"u8),
        _ => Number(json, at, 20, int.MaxValue),
    };

    private static int Items(ReadOnlySpan<byte> json, int at, FieldType type)
    {
        at = Take(json, at, '[');
        for (var isFirst = true; at != No && Peek(json, at) != ']'; isFirst = false)
            at = Value(json, isFirst ? at : Take(json, at, ','), type);

        return Take(json, at, ']');
    }

    private static int Number(ReadOnlySpan<byte> json, int at, int maxDigits, int maxPlaces)
    {
        at += Peek(json, at) == '-' ? 1 : 0;
        at = Digits(json, at, Peek(json, at) == '0' ? Math.Min(1, maxDigits) : maxDigits);
        return Peek(json, at) == '.' ? Digits(json, at + 1, maxPlaces) : at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Digits(ReadOnlySpan<byte> json, int start, int max)
    {
        var at = start;
        while ((uint)at < (uint)json.Length && (uint)(json[at] - '0') < 10)
            at++;

        return at > start && at - start <= max ? at : No;
    }

    private static int Quoted(ReadOnlySpan<byte> json, int at)
    {
        for (var isValid = Peek(json, at) == '"'; isValid; isValid = IsEscape(json[at++..]))
        {
            at = NextSpecial(json, at + 1);
            if (Peek(json, at) == '"')
                return at + 1;
        }

        return No;
    }

    /// <summary>Surrogates, which begin with D, must come in pairs.</summary>
    private static bool IsEscape(ReadOnlySpan<byte> text) => text is [(byte)'\\', var letter, .. var rest] && (letter == 'u'
        ? rest is [not ((byte)'d' or (byte)'D'), _, _, _, ..] && !rest[..4].ContainsAnyExcept(Hex)
        : "\"\\/bfnrt"u8.Contains(letter));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Peek(ReadOnlySpan<byte> json, int at) => (uint)at < (uint)json.Length ? json[at] : 0;

    /// <summary>Reads a symbol, and the space that many writers put after it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Take(ReadOnlySpan<byte> json, int at, char symbol) =>
        Peek(json, at) != symbol ? No : Peek(json, at + 1) == ' ' ? at + 2 : at + 1;

    private static int Take(ReadOnlySpan<byte> json, int at, ReadOnlySpan<byte> word) =>
        json[at..].StartsWith(word) ? at + word.Length : No;
}
