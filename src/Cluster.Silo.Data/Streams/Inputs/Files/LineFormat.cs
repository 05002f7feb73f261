using System.Text;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>Defines how a source parses the lines of its files into records.</summary>
internal abstract class LineFormat<T>
{
    /// <summary>Whether parsing later records requires the beginning of the file.</summary>
    public virtual bool NeedsBeginning => false;

    public virtual bool IsRecordPerLine => false;

    /// <summary>Whether the files form a table, whose folder may also contain other programs' non-data files.</summary>
    public virtual bool IsTable => true;

    /// <summary>Which sheet of a workbook is read; null if workbooks are left out.</summary>
    public virtual SheetChoice? Workbooks => null;

    /// <summary>A reader for one file, as jobs read it.</summary>
    public abstract RecordReader CreateReader(Receiver<T> next, int maxLineBytes);

    /// <summary>Whether a line is a header rather than a record, so that many files may begin with it.</summary>
    public virtual bool IsHeader(ReadOnlySpan<byte> line, int number) => false;

    /// <summary>Whether the file has header lines before its records.</summary>
    public virtual bool BeginsWithHeader(ReadOnlySpan<byte> lines) => false;

    /// <summary>The length of the first record in complete lines, or 0 if it continues after them.</summary>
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

/// <summary>One JSON value per line.</summary>
internal sealed class JsonLines<T> : LineFormat<T>
{
    public override RecordReader CreateReader(Receiver<T> next, int maxLineBytes) => new JsonReader<T>(next, maxLineBytes, isGrowing: true);

    public override bool IsHeader(ReadOnlySpan<byte> line, int number) => line.Trim(" \t\r\n"u8) is [] or [(byte)'['];
}

/// <summary>CSV, whose values may have line breaks.</summary>
internal sealed class CsvLines<T>(CsvOptions options, CsvShape<T>? shape = null) : LineFormat<T>
{
    private const byte Quote = (byte)'"';

    /// <summary>The characters that may be adjacent to a quoted value.</summary>
    private readonly byte[] _borders = Encoding.UTF8.GetBytes($"{options.Separator?.ToString() ?? CsvDetection.Separators}\"\r\n");

    public override bool NeedsBeginning => true;

    public override SheetChoice Workbooks => new(options.Sheet);

    public override RecordReader CreateReader(Receiver<T> next, int maxLineBytes) =>
        new CsvReader<T>(next, options, maxLineBytes, isGrowing: true, shape);

    public override bool IsHeader(ReadOnlySpan<byte> line, int number) => options.HasHeader && number == 0;

    public override bool BeginsWithHeader(ReadOnlySpan<byte> lines) => options.HasHeader || lines.StartsWith("sep="u8);

    /// <summary>A row takes several lines only within a value that is quoted from its beginning to its end.</summary>
    public override int EndOfRecord(ReadOnlySpan<byte> lines)
    {
        var firstLine = EndOfLine(lines);
        if (options.Quoting == false || lines[..firstLine].Count(Quote) % 2 == 0)
            return firstLine;

        for (var at = 0; ;)
        {
            var lineEnd = at + EndOfLine(lines[at..]);
            var open = at + lines[at..lineEnd].IndexOf(Quote);
            if (open < at || (lines[..open].TrimEnd((byte)' ') is [.., var before] && !_borders.Contains(before)))
                return lineEnd;

            at = open + 1 + lines[(open + 1)..].IndexOf(Quote) + 1;
            if (at == open + 1)
                return 0;

            if (lines[at..].TrimStart((byte)' ') is [var after, ..] && !_borders.Contains(after))
            {
                // This quote opens a value of a later row, so the one before it was never closed.
                return open + EndOfLine(lines[open..]);
            }
        }
    }

    public override int EndOfRegular(ReadOnlySpan<byte> lines)
    {
        var at = options.Quoting != false && lines.Contains(Quote) ? 0 : lines.Length;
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
