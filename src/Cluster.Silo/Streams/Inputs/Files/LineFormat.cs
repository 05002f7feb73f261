using System.Text;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>What a source makes of the lines of its files.</summary>
internal abstract class LineFormat<T>
{
    /// <summary>Whether records further on in a file depend on its beginning.</summary>
    public virtual bool NeedsBeginning => false;

    public virtual bool IsRecordPerLine => false;

    /// <summary>Whether the files are a table, beside which other programs leave files that are no data.</summary>
    public virtual bool IsTable => true;

    /// <summary>Which sheet of a workbook is read; null if workbooks are left out.</summary>
    public virtual SheetChoice? Workbooks => null;

    /// <summary>A reader for one file, as jobs read it.</summary>
    public abstract RecordReader CreateReader(Receiver<T> next, int maxLineBytes);

    /// <summary>Whether a line is no record, and so may be the first one of many files.</summary>
    public virtual bool IsTitle(ReadOnlySpan<byte> line, int number) => false;

    /// <summary>Whether the first lines of a file stand above its records.</summary>
    public virtual bool BeginsWithTitle(ReadOnlySpan<byte> lines) => false;

    /// <summary>The length of the first record in some whole lines; 0 if it goes on after them.</summary>
    public virtual int EndOfRecord(ReadOnlySpan<byte> lines) => EndOfLine(lines);

    /// <summary>The length of the records that come before the first one whose end is in doubt.</summary>
    public virtual int EndOfRegular(ReadOnlySpan<byte> lines) => lines.Length;

    public static int EndOfLine(ReadOnlySpan<byte> lines) => lines.IndexOf((byte)'\n') is >= 0 and var end ? end + 1 : lines.Length;
}

/// <summary>Each line is a record.</summary>
internal sealed class TextLines : LineFormat<string>
{
    public override bool IsRecordPerLine => true;

    public override bool IsTable => false;

    public override RecordReader CreateReader(Receiver<string> next, int maxLineBytes) => new LineRecordReader(next);
}

/// <summary>A JSON value a line.</summary>
internal sealed class JsonLines<T> : LineFormat<T>
{
    public override RecordReader CreateReader(Receiver<T> next, int maxLineBytes) => new JsonReader<T>(next, maxLineBytes, isGrowing: true);

    public override bool IsTitle(ReadOnlySpan<byte> line, int number) => line.Trim(" \t\r\n"u8) is [] or [(byte)'['];
}

/// <summary>CSV, whose values may have line breaks.</summary>
internal sealed class CsvLines<T>(CsvOptions options, CsvShape<T>? shape = null) : LineFormat<T>
{
    private const byte Quote = (byte)'"';

    /// <summary>What may stand beside a quoted value.</summary>
    private readonly byte[] _borders = Encoding.UTF8.GetBytes($"{options.Separator?.ToString() ?? ",;\t|"}\"\r\n");

    public override bool NeedsBeginning => true;

    public override SheetChoice Workbooks => new(options.Sheet);

    public override RecordReader CreateReader(Receiver<T> next, int maxLineBytes) =>
        new CsvReader<T>(next, options, maxLineBytes, isGrowing: true, shape);

    public override bool IsTitle(ReadOnlySpan<byte> line, int number) => options.HasTitles && number == 0;

    public override bool BeginsWithTitle(ReadOnlySpan<byte> lines) => options.HasTitles || lines.StartsWith("sep="u8);

    /// <summary>A row takes several lines only within a value that is quoted from its beginning to its end.</summary>
    public override int EndOfRecord(ReadOnlySpan<byte> lines)
    {
        var firstLine = EndOfLine(lines);
        if (lines[..firstLine].Count(Quote) % 2 == 0)
        {
            return firstLine;
        }

        for (var at = 0; ;)
        {
            var lineEnd = at + EndOfLine(lines[at..]);
            var open = at + lines[at..lineEnd].IndexOf(Quote);
            if (open < at || (lines[..open].TrimEnd((byte)' ') is [.., var before] && !_borders.Contains(before)))
            {
                return lineEnd;
            }

            at = open + 1 + lines[(open + 1)..].IndexOf(Quote) + 1;
            if (at == open + 1)
            {
                return 0;
            }

            if (lines[at..].TrimStart((byte)' ') is [var after, ..] && !_borders.Contains(after))
            {
                // This quote opens a value of a later row, so the one before it was never closed.
                return open + EndOfLine(lines[open..]);
            }
        }
    }

    public override int EndOfRegular(ReadOnlySpan<byte> lines)
    {
        var at = lines.Contains(Quote) ? 0 : lines.Length;
        while (at < lines.Length)
        {
            var length = EndOfLine(lines[at..]);
            if (lines.Slice(at, length).Count(Quote) % 2 == 1
                && ((length = EndOfRecord(lines[at..])) == 0 || lines.Slice(at, length).Count(Quote) % 2 == 1))
            {
                break;
            }

            at += length;
        }

        return at;
    }
}
