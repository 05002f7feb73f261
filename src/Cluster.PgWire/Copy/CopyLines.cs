using System.Buffers;
using System.Globalization;
using System.Text;

namespace Cluster.PgWire;

/// <summary>Splits the lines of a COPY in the text or CSV format into values.</summary>
internal sealed class CopyLines(CopyCommand copy)
{
    private readonly byte _escape = EscapeOf(copy);
    private readonly byte[] _null = Encoding.UTF8.GetBytes(copy.Null);
    private readonly SearchValues<byte> _stops = SearchValues.Create((byte)copy.Delimiter, (byte)'\r', (byte)'\n', EscapeOf(copy));

    /// <summary>The places of the last line's values, as they are written.</summary>
    public List<Range> Fields { get; } = [];

    /// <summary>Finds the <see cref="Fields"/> of the first line, and returns its length.</summary>
    /// <param name="data">The rest of the data, or more of it than a line may have.</param>
    public int Split(ReadOnlySpan<byte> data)
    {
        Fields.Clear();
        var end = -1;
        do
        {
            var start = end + 1;
            Fields.Add(start..(end = EndOfField(data, start)));
        }
        while (end < data.Length && data[end] == copy.Delimiter);

        ByteReader.CheckText(end <= CopyRows.MaxRowBytes ? data[..end] : throw CopyRows.TooLarge());
        return end + data[end..] switch
        {
            [] => 0,
            [(byte)'\n', ..] => 1,
            [_, (byte)'\n', ..] => 2,
            _ => throw CopyRows.Malformed("It has a carriage return that is neither quoted nor escaped."),
        };
    }

    public bool IsEndMarker(ReadOnlySpan<byte> line) => Fields is [var only] && line[only].SequenceEqual(@"\."u8);

    public bool IsNull(ReadOnlySpan<byte> raw) => raw.SequenceEqual(_null);

    /// <summary>Removes a value's quotes or escapes.</summary>
    public ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> raw)
    {
        if (!raw.Contains(_escape))
            return raw;

        var (bytes, length, isQuoted) = (new byte[raw.Length], 0, false);
        for (var at = 0; at < raw.Length; at++)
        {
            if (raw[at] != _escape)
                bytes[length++] = raw[at];
            else if (!copy.IsCsv)
                bytes[length++] = Unescape(raw[(at + 1)..], ref at);
            else if (isQuoted && raw[at..].StartsWith("\"\""u8))
                bytes[length++] = raw[at++];
            else
                isQuoted = !isQuoted;
        }

        ByteReader.CheckText(bytes.AsSpan(0, length));
        return bytes.AsSpan(0, length);
    }

    private static byte EscapeOf(CopyCommand copy) => (byte)(copy.IsCsv ? '"' : '\\');

    private int EndOfField(ReadOnlySpan<byte> data, int at)
    {
        while (data[at..].IndexOfAny(_stops) is >= 0 and var offset)
        {
            at += offset;
            if (data[at] != _escape)
                return at;

            var escaped = copy.IsCsv ? data[(at + 1)..].IndexOf(_escape) + 1 : Math.Min(1, data.Length - at - 1);
            if (escaped == 0 && data.Length > CopyRows.MaxRowBytes)
                throw CopyRows.TooLarge();

            at += escaped > 0 ? 1 + escaped : throw CopyRows.Malformed("The data ends within quotes or an escape.");
        }

        return data.Length;
    }

    private static byte Unescape(ReadOnlySpan<byte> rest, ref int at)
    {
        var start = string.Concat(rest[..Math.Min(3, rest.Length)].ToArray().Select(letter => (char)letter));
        var octal = string.Concat(start.TakeWhile(digit => digit is >= '0' and <= '7'));
        var hex = start[0] == 'x' ? string.Concat(start.Skip(1).TakeWhile(char.IsAsciiHexDigit)) : "";
        at += Math.Max(octal.Length, hex.Length + 1);
        return octal.Length > 0 ? (byte)Convert.ToInt32(octal, 8)
            : hex.Length > 0 ? byte.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            : "btnvfr".IndexOf(start[0]) is >= 0 and var index ? (byte)('\b' + index)
            : rest[0];
    }
}
