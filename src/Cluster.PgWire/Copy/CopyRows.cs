using System.Buffers;
using System.Globalization;

namespace Cluster.PgWire;

/// <summary>Splits the data of COPY FROM STDIN into rows of values in the text format.</summary>
/// <param name="copy">The format.</param>
/// <param name="data">All the data.</param>
/// <param name="types">The types of the columns.</param>
internal sealed class CopyRows(CopyCommand copy, Stream data, IReadOnlyList<PgType> types)
{
    public const int MaxRowBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _field = new();
    private long _rowStart;

    /// <summary>The number of the current row, including a header.</summary>
    public long Number { get; private set; }

    public IEnumerable<List<string?>> Read()
    {
        if (copy.IsBinary && !(Bytes(11).Bytes(11).Span.SequenceEqual(CopyCommand.Signature) && Bytes(8).Int64() == 0))
            throw Malformed("The header of the binary format is wrong.");

        // Spreadsheets begin a CSV file with a byte-order mark.
        if (!copy.IsBinary && (data.ReadByte(), data.ReadByte(), data.ReadByte()) is not (0xEF, 0xBB, 0xBF))
            data.Position = 0;

        for (var length = data.Length; (_rowStart = data.Position) < length;)
        {
            Number++;
            var row = copy.IsBinary ? ReadBinary() : ReadLine();
            if (row is not null && Number == 1 && copy is { HasHeader: true, IsBinary: false })
                continue;

            if (row is null ? data.Position < length : row.Count != types.Count)
                throw Malformed(row is null ? "Data follows the end marker." : $"It has {row.Count} values for {types.Count} columns.");

            if (row is not null)
                yield return row;
        }
    }

    private static PgException Malformed(string reason) => new(SqlState.BadCopyFormat, reason);

    private static string Text(ReadOnlyMemory<byte> bytes) => new ByteReader(bytes).Text(bytes.Length);

    private List<string?>? ReadBinary()
    {
        var count = Bytes(2).Int16();
        return count == -1 ? null
            : count != types.Count ? throw Malformed($"It has {count} values for {types.Count} columns.")
            : [.. types.Select(type => Bytes(4).Int32() is not -1 and var length ? BinaryFormat.ToText(Bytes(length), type) : null)];
    }

    private ByteReader Bytes(int count)
    {
        CheckSize((uint)count);
        var bytes = new byte[count];
        return data.ReadAtLeast(bytes, count, throwOnEndOfStream: false) == count ? new(bytes) : throw Malformed("The data ends early.");
    }

    private void CheckSize(long more)
    {
        if (data.Position - _rowStart + more > MaxRowBytes)
            throw new PgException(SqlState.LimitExceeded, $"A row can have {MaxRowBytes >> 20} MiB. Check its quotes, or load a file.");
    }

    /// <summary>Returns null for the end marker.</summary>
    private List<string?>? ReadLine()
    {
        var (row, isQuoted, isEscaped) = (new List<string?>(), false, false);
        while (true)
        {
            CheckSize(0);
            var next = data.ReadByte();
            var isSeparator = next is -1 or '\r' or '\n' || next == copy.Delimiter;
            if (isQuoted || isEscaped || !isSeparator)
            {
                (isQuoted, isEscaped) = copy.IsCsv ? (isQuoted ^ (next == '"'), false) : (false, !isEscaped && next == '\\');
                _field.Write([next >= 0 ? (byte)next : throw Malformed("The data ends within quotes or an escape.")]);
                continue;
            }

            if (next == '\r' && data.ReadByte() != '\n')
                throw Malformed("It has a carriage return that is neither quoted nor escaped.");

            var raw = Text(_field.WrittenMemory);
            if (raw == @"\." && row.Count == 0 && next != copy.Delimiter)
                return null;

            var escape = copy.IsCsv ? '"' : '\\';
            row.Add(raw == copy.Null ? null : raw.Contains(escape) ? Decode(_field.WrittenSpan) : raw);
            _field.ResetWrittenCount();
            if (next != copy.Delimiter)
                return row;
        }
    }

    private string Decode(ReadOnlySpan<byte> raw)
    {
        var (bytes, isQuoted) = (new List<byte>(), false);
        for (var at = 0; at < raw.Length; at++)
        {
            if (raw[at] != (copy.IsCsv ? '"' : '\\'))
                bytes.Add(raw[at]);
            else if (!copy.IsCsv)
                bytes.Add(Unescape(raw[(at + 1)..], ref at));
            else if (isQuoted && raw[at..].StartsWith("\"\""u8))
                bytes.Add(raw[at++]);
            else
                isQuoted = !isQuoted;
        }

        return Text(bytes.ToArray());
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
