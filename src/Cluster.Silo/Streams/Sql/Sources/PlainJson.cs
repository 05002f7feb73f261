using System.Buffers;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>
/// Recognizes, in one pass and without allocating, the usual records that DuckDB may read as they are. It rejects whatever is in doubt, and
/// <see cref="RecordCheck"/> then decides. The text must be valid UTF-8.
/// </summary>
internal ref struct PlainJson(ReadOnlySpan<byte> json)
{
    private const int MostFields = 64;

    private static readonly SearchValues<byte> Special =
        SearchValues.Create([(byte)'"', (byte)'\\', .. Enumerable.Range(0, ' ').Select(control => (byte)control)]);

    private static readonly SearchValues<byte> Hex = SearchValues.Create("0123456789abcdefABCDEF"u8);

    private readonly ReadOnlySpan<byte> _json = json;
    private int _at;

    private readonly int Next => (uint)_at < (uint)_json.Length ? _json[_at] : -1;

    public bool Fits(FieldType record) => Struct(record.Children) && _at == _json.Length;

    private static bool IsDate(ReadOnlySpan<byte> text) => text is [_, _, _, _, (byte)'-', _, _, (byte)'-', _, _]
        && Pair(text, 0) is >= 10 and var century && Pair(text, 2) is >= 0 and var year && Pair(text, 5) is >= 1 and <= 12 and var month
        && Pair(text, 8) is >= 1 and var day && (day <= 28 || day <= DateTime.DaysInMonth((century * 100) + year, month));

    private static bool IsTime(ReadOnlySpan<byte> text) => text is [_, _, (byte)':', _, _, (byte)':', _, _, .. var rest]
        && Pair(text, 0) is >= 0 and < 24 && Pair(text, 3) is >= 0 and < 60 && Pair(text, 6) is >= 0 and < 60
        && (rest.IsEmpty || (rest is [(byte)'.', _, ..] and { Length: <= 8 } && !rest[1..].ContainsAnyExceptInRange((byte)'0', (byte)'9')));

    /// <summary>DuckDB would drop any other offset from a TIMESTAMP.</summary>
    private static bool IsTimestamp(ReadOnlySpan<byte> text) => text.Length >= 19 && IsDate(text[..10])
        && text[10] is (byte)'T' or (byte)' ' && IsTime(text[11..^(text[^1] == 'Z' ? 1 : text.EndsWith("+00:00"u8) ? 6 : 0)]);

    private static int Pair(ReadOnlySpan<byte> text, int at) =>
        (uint)(text[at] - '0') < 10 && (uint)(text[at + 1] - '0') < 10 ? ((text[at] - '0') * 10) + text[at + 1] - '0' : -1;

    /// <summary>The field that a key names exactly; the number of fields for a key that names none; -1 if in doubt.</summary>
    private static int Find(FieldType[] fields, ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < fields.Length; i++)
        {
            if (key.SequenceEqual(fields[i].Utf8Name))
            {
                return i;
            }

            if (Ascii.EqualsIgnoreCase(key, fields[i].Utf8Name))
            {
                return -1;
            }
        }

        return Ascii.IsValid(key) ? fields.Length : -1;
    }

    private bool Struct(FieldType[] fields)
    {
        if (fields.Length > MostFields || !Take('{'))
        {
            return false;
        }

        var (seen, expected) = (0UL, 0);
        do
        {
            if (!Quoted(out var key, allowsEscapes: false) || !Take(':'))
            {
                return false;
            }

            var index = expected < fields.Length && key.SequenceEqual(fields[expected].Utf8Name) ? expected : Find(fields, key);
            if (index == fields.Length ? !Scalar() : index < 0 || (seen & (1UL << index)) != 0 || !Value(fields[index]))
            {
                return false;
            }

            if (index < fields.Length)
            {
                (seen, expected) = (seen | (1UL << index), index + 1);
            }
        }
        while (Take(','));
        return Take('}');
    }

    private bool Value(FieldType type) => Next == 'n' ? Take("null"u8) : type.Kind switch
    {
        FieldKind.Text => Quoted(out _),
        FieldKind.Boolean => Take("true"u8) || Take("false"u8),
        FieldKind.Exact => (Next != '-' || type.IsSigned) && Number(type.SafeDigits, type.Scale),
        FieldKind.Floating => Number(type.SafeDigits, int.MaxValue),
        FieldKind.Date => Quoted(out var text) && IsDate(text),
        FieldKind.Timestamp => Quoted(out var text) && IsTimestamp(text),
        FieldKind.Time => Quoted(out var text) && IsTime(text),
        FieldKind.Uuid => Quoted(out var text) && Utf8Parser.TryParse(text, out Guid _, out var length) && length == text.Length,
        FieldKind.Json => Scalar(),
        FieldKind.List => Take('[') && (Take(']') || Items(type.Children[0])),
        FieldKind.Struct => Struct(type.Children),
        _ => false,
    };

    private bool Scalar() => Next == '"' ? Quoted(out _) : Take("null"u8) || Take("true"u8) || Take("false"u8) || Number(20, int.MaxValue);

    private bool Items(FieldType type)
    {
        while (Value(type))
        {
            if (!Take(','))
            {
                return Take(']');
            }
        }

        return false;
    }

    private bool Number(int mostDigits, int mostPlaces)
    {
        _at += Next == '-' ? 1 : 0;
        var (isZero, digits) = (Next == '0', Digits());
        if (digits == 0 || digits > mostDigits || (isZero && digits > 1))
        {
            return false;
        }

        if (Next != '.')
        {
            return true;
        }

        _at++;
        return Digits() is > 0 and var places && places <= mostPlaces;
    }

    private int Digits()
    {
        var start = _at;
        while (Next is >= '0' and <= '9')
        {
            _at++;
        }

        return _at - start;
    }

    private bool Quoted(out ReadOnlySpan<byte> text, bool allowsEscapes = true)
    {
        text = default;
        if (Next != '"')
        {
            return false;
        }

        for (var start = ++_at; _json[_at..].IndexOfAny(Special) is >= 0 and var length; _at += 2)
        {
            _at += length;
            if (Next == '"')
            {
                text = _json[start.._at++];
                return true;
            }

            if (!allowsEscapes || !IsAtEscape())
            {
                break;
            }
        }

        return false;
    }

    /// <summary>Surrogates, which begin with D, must come in pairs.</summary>
    private readonly bool IsAtEscape() => _json[_at..] is [(byte)'\\', var letter, .. var rest] && (letter == 'u'
        ? rest is [not ((byte)'d' or (byte)'D'), _, _, _, ..] && !rest[..4].ContainsAnyExcept(Hex)
        : "\"\\/bfnrt"u8.Contains(letter));

    /// <summary>Reads a symbol, and the space that many writers put after it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Take(char symbol)
    {
        if (Next != symbol)
        {
            return false;
        }

        _at++;
        _at += Next == ' ' ? 1 : 0;
        return true;
    }

    private bool Take(ReadOnlySpan<byte> word)
    {
        var isThere = _json[_at..].StartsWith(word);
        _at += isThere ? word.Length : 0;
        return isThere;
    }
}
