using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>Parses records from files whose text arrives as UTF-8 chunks of whole lines.</summary>
internal abstract class RecordReader
{
    protected const byte LineFeed = (byte)'\n';

    /// <summary>Opens the file's text at its start. Null if the range's path still leads to the file.</summary>
    public Func<Stream>? OpenText { get; set; }

    /// <summary>For a stream, the line of the file at which the next chunk begins; null if its records will be discarded.</summary>
    public long? FirstLine { get; set; }

    /// <summary>Reads the whole lines within the file's first bytes. Null if the range's path still leads to the file.</summary>
    public Func<int, byte[]>? ReadHead { get; set; }

    /// <summary>The number of the current record's line in its range, or of its row in a Parquet file. The first is 1.</summary>
    public long Current { get; set; }

    /// <summary>Called before the first chunk of a range.</summary>
    public virtual void Begin(FileRange range)
    {
    }

    public abstract void Read(ReadOnlySpan<byte> lines);

    /// <summary>Reads the range of a binary file directly. Called instead of <see cref="Read"/>.</summary>
    public virtual void ReadFile(CancellationToken cancellationToken) => throw new InvalidOperationException("Text is read in chunks.");

    /// <summary>Called after the last chunk of a range.</summary>
    public virtual void End()
    {
    }

    /// <summary>Called after the last range.</summary>
    public abstract void Complete();

    /// <summary>Takes the next line from a chunk, without its line feed and the carriage return before it.</summary>
    protected static ReadOnlySpan<byte> NextLine(ref ReadOnlySpan<byte> lines)
    {
        var end = lines.IndexOf(LineFeed);
        var line = end < 0 ? lines : lines[..end];
        lines = end < 0 ? [] : lines[(end + 1)..];
        return line is [.., (byte)'\r'] ? line[..^1] : line;
    }
}

/// <summary>Lines as text.</summary>
internal sealed class LineRecordReader(Receiver<string> next) : RecordReader
{
    private readonly TextOutput _output = new(next);

    public override void Read(ReadOnlySpan<byte> lines)
    {
        while (!lines.IsEmpty)
        {
            Current++;
            _output.Add(NextLine(ref lines));
        }
    }

    public override void Complete() => next.Complete();
}

/// <summary>Computes line numbers for messages.</summary>
internal static class LineNumbers
{
    private const int BufferBytes = 256 * 1024;

    /// <summary>How many lines a file has before a range. Reads them, so it is for rare cases only.</summary>
    public static long Before(FileRange range, int maxLineBytes)
    {
        if (range.Start == 0)
            return 0;

        long lines = 0;
        using var reader = new LineReader(range with { Start = 0, End = range.Start }, BufferBytes, maxLineBytes);
        while (reader.TryRead(out var chunk))
            lines += chunk.Count((byte)'\n');

        return lines;
    }
}

/// <summary>Names the options that settle what a file means, as pipelines and streams spell them.</summary>
internal static class CsvRemedies
{
    private static string Spell(ReadOption option) => option switch
    {
        ReadOption.Sheet => "Sheet in CsvOptions, or sheet in SQL's follow",
        ReadOption.Quoting => "Quoting in CsvOptions, or quote in SQL's follow",
        ReadOption.Header => "HasHeader in CsvOptions",
        ReadOption.DecimalSign => "DecimalComma in CsvOptions",
        ReadOption.DateOrder => "DayFirst in CsvOptions",
        _ => $"{option} in CsvOptions",
    };

    /// <summary>The message of a failure, with the option that settles it if there is one.</summary>
    public static string Explain(Exception failure) => failure is TableException refusal ? refusal.Explain(Spell) : failure.Message;
}
