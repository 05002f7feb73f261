using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Prepares text for Sep, to which every quote opens or closes a value. Text with other quotes, as in <c>24" screen</c>, is read by
/// <see cref="CsvTokenizer"/> and written again, line for line.
/// </summary>
internal static class CsvQuotes
{
    private const byte Quote = (byte)'"';
    private const int Step = 32;

    /// <summary>Returns the complete rows at the start of some lines, and their length there.</summary>
    /// <param name="text">Whole lines, from the start of a row.</param>
    /// <param name="dialect">The separator and the quoting.</param>
    /// <param name="isFinal">Whether a quote that is still open will never be closed.</param>
    /// <param name="path">The file, for errors.</param>
    /// <param name="firstLine">Counts the number of the first line, for errors.</param>
    /// <exception cref="TableException">A quote is not closed, or swallows rows.</exception>
    public static (ArraySegment<byte> Rows, int Length) Regulate(
        ArraySegment<byte> text, CsvDialect dialect, bool isFinal, string path, Func<long> firstLine)
    {
        var end = !text.AsSpan().Contains(Quote) ? text.Count
            : dialect.Syntax.HasFlag(RowSyntax.NoQuotes) ? -1
            : EndOfRegular(text, dialect.Separator);
        if (end == text.Count || (end >= 0 && !isFinal))
            return (text[..end], end);

        text = isFinal ? text : text[..StartOfOpenRow(text, dialect)];
        try
        {
            return (Rewrite(text, dialect, 1, path), text.Count);
        }
        catch (TableException)
        {
            // This throws again. Counting the lines before a split reads them, so only an error may do it.
            return (Rewrite(text, dialect, firstLine(), path), text.Count);
        }
    }

    public static MemoryStream StreamOf(ArraySegment<byte> text) => new(text.Array!, text.Offset, text.Count);

    /// <summary>The end of the last complete row; -1 if a quote is neither doubled nor at the border of a field.</summary>
    private static int EndOfRegular(ReadOnlySpan<byte> text, byte separator)
    {
        Span<byte> tail = stackalloc byte[Step];
        tail.Fill(separator);
        text[^(text.Length % Step)..].CopyTo(tail);

        // Each mask has a bit for each byte of a step. The last bits carry over to the next step.
        var (end, wasInside, afterBorder, afterClosing) = (0, 0u, 1u, 0u);
        for (var at = 0; at < text.Length; at += Step)
        {
            var bytes = at + Step <= text.Length ? Vector256.Create(text[at..]) : Vector256.Create<byte>(tail);
            var (quotes, feeds) = (Mask(bytes, Quote), Mask(bytes, (byte)'\n'));
            var borders = quotes | feeds | Mask(bytes, (byte)'\r') | Mask(bytes, separator);
            var inside = quotes ^ (quotes << 1);
            inside ^= inside << 2;
            inside ^= inside << 4;
            inside ^= inside << 8;
            inside ^= (inside << 16) ^ wasInside;
            var (opening, closing) = (quotes & inside, quotes & ~inside);
            if ((opening & ~((borders << 1) | afterBorder)) != 0 || (((closing << 1) | afterClosing) & ~borders) != 0)
                return -1;

            end = (feeds & ~inside) == 0 ? end : at + Step - BitOperations.LeadingZeroCount(feeds & ~inside);
            (wasInside, afterBorder, afterClosing) = ((uint)((int)inside >> 31), borders >> 31, closing >> 31);
        }

        return wasInside == 0 ? text.Length : end;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Mask(Vector256<byte> bytes, byte value) =>
        Vector256.Equals(bytes, Vector256.Create(value)).ExtractMostSignificantBits();

    private static int StartOfOpenRow(ArraySegment<byte> text, CsvDialect dialect)
    {
        var rows = new CsvTokenizer(StreamOf(text), dialect.Separator, syntax: dialect.Syntax) { IsLenient = true };
        while (rows.Read())
        {
            if (rows.OpenLine is not null)
                return (int)rows.Start;
        }

        return text.Count;
    }

    private static byte[] Rewrite(ArraySegment<byte> text, CsvDialect dialect, long firstLine, string path)
    {
        var rows = new CsvTokenizer(StreamOf(text), dialect.Separator, firstLine, path, dialect.Syntax);
        var (written, copied) = (new ArrayBufferWriter<byte>(), 0);
        while (rows.Read())
        {
            if (!rows.Row.Contains(Quote))
                continue;

            written.Write<byte>(text.AsSpan(copied..(int)rows.Start));
            for (var column = 0; column < rows.Count; column++)
            {
                if (column > 0)
                    written.Write([dialect.Separator]);

                WriteField(written, rows[column], rows.IsQuoted(column));
            }

            copied = (int)rows.Start + rows.Row.TrimEnd("\r\n"u8).Length;
        }

        written.Write<byte>(text.AsSpan(copied));
        return written.WrittenSpan.ToArray();
    }

    private static void WriteField(ArrayBufferWriter<byte> to, ReadOnlySpan<byte> field, bool isQuoted)
    {
        if (!isQuoted && !field.Contains(Quote))
        {
            to.Write(field);
            return;
        }

        // Quoting each part between quotes doubles them.
        foreach (var part in field.Split(Quote))
        {
            to.Write([Quote]);
            to.Write(field[part]);
            to.Write([Quote]);
        }
    }
}
