using System.Buffers;
using System.Text;

namespace Cluster.PgWire;

/// <summary>Converts the data of COPY FROM STDIN to CSV that has every value in quotes, in the text format.</summary>
/// <param name="copy">The format.</param>
/// <param name="data">All the data.</param>
/// <param name="types">The types of the columns.</param>
/// <param name="csv">Receives the rows.</param>
internal sealed class CopyRows(CopyCommand copy, Stream data, IReadOnlyList<PgType> types, Stream csv)
{
    public const int MaxRowBytes = 1 << 20;

    private const int FlushBytes = 64 << 10;

    private readonly ArrayBufferWriter<byte> _written = new();
    private readonly CopyLines _lines = new(copy);
    private long _rowStart;

    /// <summary>The number of the current row, including a header.</summary>
    public long Number { get; private set; }

    /// <summary>For each column, whether it is of a type of numbers and all its values so far are plain, as -12 and 1.5 are.</summary>
    public bool[] HasPlainNumbers { get; } = [.. types.Select(type => Casts.IsInteger(type) || type.Name is "float4" or "float8")];

    public static PgException Malformed(string reason) => new(SqlState.BadCopyFormat, reason);

    public static PgException TooLarge() =>
        new(SqlState.LimitExceeded, $"A row can have {MaxRowBytes >> 20} MiB. Check its quotes, or load a file.");

    public void Convert(CancellationToken cancellationToken)
    {
        if (copy.IsBinary)
            ConvertBinary(cancellationToken);
        else
            ConvertLines(cancellationToken);

        csv.Write(_written.WrittenSpan);
    }

    private void ConvertLines(CancellationToken cancellationToken)
    {
        var buffer = new byte[Math.Min(data.Length, 2 * MaxRowBytes)];
        var unread = data.Length;
        var rest = Refill([]);

        // Spreadsheets begin a CSV file with a byte-order mark.
        rest = rest.StartsWith(Encoding.UTF8.Preamble) ? rest[Encoding.UTF8.Preamble.Length..] : rest;
        for (; !rest.IsEmpty; rest = unread > 0 && rest.Length <= MaxRowBytes + "\r\n".Length ? Refill(rest) : rest)
        {
            Number++;
            var line = rest;
            rest = rest[_lines.Split(line)..];
            if (_lines.IsEndMarker(line))
                CheckEnd(hasMore: !rest.IsEmpty || unread > 0);
            else if (Number > 1 || !copy.HasHeader)
                WriteLine(line, cancellationToken);
        }

        ReadOnlySpan<byte> Refill(ReadOnlySpan<byte> kept)
        {
            kept.CopyTo(buffer);
            var count = (int)Math.Min(unread, buffer.Length - kept.Length);
            data.ReadExactly(buffer, kept.Length, count);
            unread -= count;
            return buffer.AsSpan(0, kept.Length + count);
        }
    }

    private void WriteLine(ReadOnlySpan<byte> line, CancellationToken cancellationToken)
    {
        BeginRow(_lines.Fields.Count);
        for (var column = 0; column < types.Count; column++)
        {
            var field = line[_lines.Fields[column]];
            if (_lines.IsNull(field))
                Write((byte)',');
            else
                WriteValue(column, _lines.Decode(field));
        }

        EndRow(cancellationToken);
    }

    private void ConvertBinary(CancellationToken cancellationToken)
    {
        if (!(Bytes(11).Bytes(11).Span.SequenceEqual(CopyCommand.Signature) && Bytes(8).Int64() == 0))
            throw Malformed("The header of the binary format is wrong.");

        for (var length = data.Length; (_rowStart = data.Position) < length;)
        {
            Number++;
            var count = Bytes(2).Int16();
            if (count == -1)
            {
                CheckEnd(hasMore: data.Position < length);
                return;
            }

            BeginRow(count);
            foreach (var (column, type) in types.Index())
            {
                if (Bytes(4).Int32() is not -1 and var size)
                    WriteValue(column, Encoding.UTF8.GetBytes(BinaryFormat.ToText(Bytes(size), type)));
                else
                    Write((byte)',');
            }

            EndRow(cancellationToken);
        }
    }

    private ByteReader Bytes(int count)
    {
        var bytes = data.Position - _rowStart + (uint)count <= MaxRowBytes ? new byte[count] : throw TooLarge();
        return data.ReadAtLeast(bytes, count, throwOnEndOfStream: false) == count ? new(bytes) : throw Malformed("The data ends early.");
    }

    private static void CheckEnd(bool hasMore)
    {
        if (hasMore)
            throw Malformed("Data follows the end marker.");
    }

    /// <summary>The first column keeps a row of one NULL from being an empty line.</summary>
    private void BeginRow(int values) =>
        Write(values == types.Count ? (byte)'0' : throw Malformed($"It has {values} values for {types.Count} columns."));

    private static bool IsPlain(ReadOnlySpan<byte> number, PgType type)
    {
        number = number is [(byte)'-', .. var rest] ? rest : number;
        var point = type.DuckName is "FLOAT" or "DOUBLE" ? number.IndexOf((byte)'.') : -1;
        return point < 0 ? IsDigits(number) : IsDigits(number[..point]) && IsDigits(number[(point + 1)..]);

        static bool IsDigits(ReadOnlySpan<byte> text) => !text.IsEmpty && !text.ContainsAnyExceptInRange((byte)'0', (byte)'9');
    }

    private void WriteValue(int column, ReadOnlySpan<byte> text)
    {
        HasPlainNumbers[column] = HasPlainNumbers[column] && IsPlain(text, types[column]);
        var span = _written.GetSpan((2 * text.Length) + 3);
        var length = 2;
        (span[0], span[1]) = ((byte)',', (byte)'"');
        foreach (var letter in text)
        {
            span[length++] = letter;
            if (letter == '"')
                span[length++] = letter;
        }

        span[length] = (byte)'"';
        _written.Advance(length + 1);
    }

    private void Write(byte letter) => _written.Write([letter]);

    private void EndRow(CancellationToken cancellationToken)
    {
        Write((byte)'\n');
        if (_written.WrittenCount >= FlushBytes)
        {
            cancellationToken.ThrowIfCancellationRequested();
            csv.Write(_written.WrittenSpan);
            _written.ResetWrittenCount();
        }
    }
}
