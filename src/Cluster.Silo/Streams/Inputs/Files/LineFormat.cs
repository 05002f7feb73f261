using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>What a source makes of the lines of its files.</summary>
internal abstract class LineFormat<T>
{
    /// <summary>Whether records further on in a file depend on its beginning, or errors on their lines' numbers.</summary>
    public virtual bool NeedsBeginning => true;

    /// <summary>Whether the files are a table, beside which other programs leave files that are no data.</summary>
    public virtual bool IsTable => true;

    /// <summary>Which sheet of a workbook is read; null if workbooks are left out.</summary>
    public virtual SheetChoice? Workbooks => null;

    /// <summary>A reader for one file, as jobs read it.</summary>
    public abstract RecordReader CreateReader(Receiver<T> next, int maxLineBytes);

    /// <summary>Whether a line is no record, and so may be the first one of many files.</summary>
    public virtual bool IsTitle(ReadOnlySpan<byte> line, int number) => false;

    /// <summary>How much of some whole lines is whole records.</summary>
    public virtual int EndOfRecords(ReadOnlySpan<byte> lines) => lines.Length;
}

/// <summary>Each line is a record.</summary>
internal sealed class TextLines : LineFormat<string>
{
    public override bool NeedsBeginning => false;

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
internal sealed class CsvLines<T>(CsvOptions options) : LineFormat<T>
{
    private const byte Quote = (byte)'"';

    public override SheetChoice Workbooks => new(options.Sheet);

    public override RecordReader CreateReader(Receiver<T> next, int maxLineBytes) =>
        new CsvReader<T>(next, options, maxLineBytes, isGrowing: true);

    public override bool IsTitle(ReadOnlySpan<byte> line, int number) => options.HasTitles && number == 0;

    /// <summary>Behind the last line feed that does not stand within quotation marks.</summary>
    public override int EndOfRecords(ReadOnlySpan<byte> lines)
    {
        if (lines.Count(Quote) % 2 == 0)
        {
            return lines.Length;
        }

        // The mark that is not closed is the last one, or closed ones follow it that belong to later values: count from the beginning.
        var (end, isQuoted) = (0, false);
        for (var at = 0; at < lines.Length;)
        {
            var line = lines[at..(at + lines[at..].IndexOf((byte)'\n') + 1)];
            isQuoted ^= line.Count(Quote) % 2 == 1;
            at += line.Length;
            end = isQuoted ? end : at;
        }

        return end;
    }
}
