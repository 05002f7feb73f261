using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Data;
using Cluster.Data.Pipelines;

namespace Cluster.Silo.Files.Records;

/// <summary>Makes records of files, whose text comes as UTF-8 in chunks of whole lines.</summary>
internal abstract class RecordReader
{
    protected const byte LineFeed = (byte)'\n';

    /// <summary>Called before the first chunk of a range.</summary>
    public virtual void Begin(FileRange range)
    {
    }

    public abstract void Read(ReadOnlySpan<byte> lines);

    /// <summary>Reads the range itself, in place of <see cref="Read"/>, if the file is none of text.</summary>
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
            _output.Add(NextLine(ref lines));
        }
    }

    public override void Complete() => next.Complete();
}

/// <summary>A JSON value a line; also when the lines are those of an array, as jobs write it.</summary>
internal sealed class JsonReader<T>(Receiver<T> next, int maxLineBytes) : RecordReader
{
    private readonly JsonSerializerOptions _options = new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() }, IncludeFields = true };
    private FileRange _range;
    private long _line;

    public override void Begin(FileRange range) => (_range, _line) = (range, 0);

    public override void Read(ReadOnlySpan<byte> lines)
    {
        while (!lines.IsEmpty)
        {
            var line = NextLine(ref lines).Trim(" \t"u8);
            _line++;
            if (line is [] or [(byte)'['] or [(byte)']'])
            {
                continue;
            }

            next.Take(Parse(line is [.., (byte)','] ? line[..^1] : line)!);
        }
    }

    public override void Complete() => next.Complete();

    private T? Parse(ReadOnlySpan<byte> line)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(line, _options);
        }
        catch (JsonException e)
        {
            // The message ends with places of its own, in which this line is the first.
            var reason = e.Message.Split(" Path: ")[0];
            var place = e.Path is { Length: > 1 } path ? $", at {path.TrimStart('$', '.')}" : "";
            throw new InputException(
                $"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))} in line {LineNumbers.Before(_range, maxLineBytes) + _line:N0}{place}: {reason} "
                + "Each line must be a JSON value of its own.",
                e);
        }
    }
}

/// <summary>Tells people where in a file something is.</summary>
internal static class LineNumbers
{
    private const int BufferBytes = 256 * 1024;

    /// <summary>How many lines a file has before a range. Reads them, so it is for errors only.</summary>
    public static long Before(FileRange range, int maxLineBytes)
    {
        if (range.Start == 0)
        {
            return 0;
        }

        long lines = 0;
        using var reader = new LineReader(range with { Start = 0, End = range.Start }, BufferBytes, maxLineBytes);
        while (reader.TryRead(out var chunk))
        {
            lines += chunk.Count((byte)'\n');
        }

        return lines;
    }
}
