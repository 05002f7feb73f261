using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Records of JSON files. A file whose first line is a value of its own is read line by line. Any other is a document: an array, or
/// values that take several lines each.
/// </summary>
/// <param name="next">Takes the records.</param>
/// <param name="maxLineBytes">The limit of a line, and of a record.</param>
/// <param name="isGrowing">Whether the files grow. They are always read line by line, since their reading resumes at any line.</param>
internal sealed class JsonReader<T>(Receiver<T> next, int maxLineBytes, bool isGrowing = false) : RecordReader
{
    private static readonly JsonReaderOptions Document = new() { AllowMultipleValues = true, AllowTrailingCommas = true };
    private readonly JsonRecord _record = new(typeof(T), JsonOrigin.Input);
    private readonly ArrayBufferWriter<byte> _pending = new();
    private Lazy<byte[]>?[]? _partitions;
    private FileRange _range;
    private JsonReaderState _state;
    private bool? _isDocument;
    private long _retryAt;

    /// <summary>Whether a field of the range has matched a property; null before its first record.</summary>
    private bool? _hasMatch;

    /// <summary>The number of lines in the range before the current text.</summary>
    private long _line;

    public override void Begin(FileRange range)
    {
        _range = range;
        _line = _retryAt = 0;
        _hasMatch = isGrowing || range.Start > 0 ? true : null;
        _state = new JsonReaderState(Document);
        _isDocument = isGrowing || range.File.Format.CanSplit ? false : null;
        _partitions = PartitionsOf(range.File.Path);
        _pending.ResetWrittenCount();
    }

    public override void Read(ReadOnlySpan<byte> lines)
    {
        if (_isDocument ??= !JsonLayout.BeginsWithWholeValue(lines))
        {
            _pending.Write(lines);
            if (_pending.WrittenCount >= _retryAt)
                ReadPending(isFinal: false);

            return;
        }

        for (; !lines.IsEmpty; _line++)
        {
            var line = JsonLayout.Trim(NextLine(ref lines));
            if (line is [] or [(byte)'['] or [(byte)']'])
                continue;

            if (line[0] == '['
                && (CsvLine.IsValue(typeof(T)) || _record.TypeInfo.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary))
            {
                _state = new JsonReaderState(Document);
                ReadValues(line, isFinal: true);
            }
            else
            {
                Current = _line + 1;
                next.Take(Parse(line, []));
            }
        }
    }

    public override void End()
    {
        if (_isDocument == true)
            ReadPending(isFinal: true);

        if (_hasMatch == false && (_range.EndsFile || !HasMatchAfterRange()))
            throw Unfit(1, null, JsonRecord.NoFieldMatches);
    }

    public override void Complete() => next.Complete();

    private bool HasMatchAfterRange()
    {
        using var rest = new LineReader(_range with { Start = _range.End, End = _range.File.Length }, 1 << 16, maxLineBytes);
        while (rest.TryRead(out var lines))
        {
            while (!lines.IsEmpty)
            {
                var line = JsonLayout.Trim(NextLine(ref lines));
                if (JsonLayout.IsWholeValue(line) && _record.PlaceOfFields(line, null) != FieldPlace.None)
                    return true;
            }
        }

        return false;
    }

    private void ReadPending(bool isFinal)
    {
        var text = _pending.WrittenSpan;
        var consumed = ReadValues(text, isFinal);
        _line += text[..consumed].Count(LineFeed);
        var rest = text[consumed..];
        if (rest.Length >= maxLineBytes)
            throw Unfit(_line + 1, null, $"A record is longer than {maxLineBytes:N0} bytes. Raise Cluster:Data:MaxLineBytes on the silos.");

        // Rescan a long record only when its buffered part has doubled.
        _retryAt = Math.Min(maxLineBytes, 2L * rest.Length);
        _pending.ResetWrittenCount();
        _pending.Write(rest);
    }

    /// <summary>Emits each complete value, flattening a top-level array. Returns the number of bytes consumed.</summary>
    private int ReadValues(ReadOnlySpan<byte> text, bool isFinal)
    {
        var reader = new Utf8JsonReader(text, isFinal, _state);
        var consumed = 0;
        var (line, counted) = (_line + 1, 0);
        while (TryPassValue(ref reader, out var start))
        {
            consumed = (int)reader.BytesConsumed;
            _state = reader.CurrentState;
            if (start >= 0)
            {
                Current = line += text[counted..start].Count(LineFeed);
                counted = start;
                next.Take(Parse(text[start..consumed], text[..start]));
            }
        }

        return consumed;
    }

    /// <summary>Moves past the next value, or past a bracket of the outermost array, for which the start is -1.</summary>
    private bool TryPassValue(ref Utf8JsonReader reader, out int start)
    {
        start = -1;
        try
        {
            if (!reader.Read())
                return false;

            if (reader is { CurrentDepth: 0, TokenType: JsonTokenType.StartArray or JsonTokenType.EndArray })
                return true;

            start = (int)reader.TokenStartIndex;
            return reader.TrySkip();
        }
        catch (JsonException e)
        {
            // The reader counts the lines of a document itself.
            throw Unfit((_isDocument == true ? e.LineNumber ?? 0 : _line) + 1, e, $"{ReasonOf(e)} The JSON is malformed or was cut off.");
        }
    }

    private T Parse(ReadOnlySpan<byte> value, ReadOnlySpan<byte> before)
    {
        try
        {
            var record = _record.Parse(value, _partitions);
            if (_hasMatch != true)
                _hasMatch = _record.PlaceOfFields(value, record) == FieldPlace.Top;

            return (T)record!;
        }
        catch (JsonException e)
        {
            var remedy = JsonLayout.IsWholeValue(value) ? "" : " Each line must be a JSON value of its own.";
            throw Unfit(_line + before.Count(LineFeed) + (e.LineNumber ?? 0) + 1, e, ReasonOf(e) + remedy);
        }
    }

    /// <summary>The fields that the file's <c>key=value</c> folders give to records that lack them; null when there are none.</summary>
    private Lazy<byte[]>?[]? PartitionsOf(string path)
    {
        if (HivePartitions.Of(path) is not { Count: > 0 } partitions)
            return null;

        var type = _record.TypeInfo;
        var fields = type.Properties.Select(property => FolderColumns.Find(partitions, property.Name) is { } partition
            && CsvLine.IsValue(property.PropertyType) ? new Lazy<byte[]>(() => FieldOf(property, partition)) : null).ToArray();
        return Array.Exists(fields, field => field is not null) ? fields : null;
    }

    private byte[] FieldOf(JsonPropertyInfo property, HivePartition partition)
    {
        var value = FolderColumns.ValueOf(partition, property.PropertyType, property.IsGetNullable, _range.File.Path, typeof(T));
        var name = JsonSerializer.SerializeToUtf8Bytes(property.Name);
        return [.. name, (byte)':', .. JsonSerializer.SerializeToUtf8Bytes(value, property.PropertyType, property.Options)];
    }

    /// <summary>Strips the positions from the serializer's message, because they are relative to the record.</summary>
    private static string ReasonOf(JsonException e) => e.Message.Split([" Path: ", " LineNumber: "], StringSplitOptions.None)[0];

    private InputException Unfit(long line, JsonException? cause, string reason)
    {
        var place = cause?.Path is { Length: > 1 } path ? $", at {path.TrimStart('$', '.')}" : "";
        line += LineNumbers.Before(_range, maxLineBytes);
        return new($"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))} in line {line:N0}{place}: {reason}", cause);
    }
}

/// <summary>Distinguishes JSON Lines from documents.</summary>
internal static class JsonLayout
{
    private const int LookBytes = 1 << 20;

    /// <summary>Whether a file can be cut at line feeds. One with a very long first line is not.</summary>
    public static bool IsLines(InputFile file) => BeginsWithWholeValue(TextStream.Head(file, LookBytes));

    /// <summary>Whether the first line that is not empty is a JSON value.</summary>
    public static bool BeginsWithWholeValue(ReadOnlySpan<byte> text)
    {
        text = text.TrimStart(" \t\r\n"u8);
        return IsWholeValue(Trim(text.IndexOf((byte)'\n') is >= 0 and var end ? text[..end] : text));
    }

    /// <summary>A line without the spaces around it and the comma after it.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> line) =>
        line.Trim(" \t\r"u8) is var text && text is [_, .., (byte)','] ? text[..^1] : text;

    public static bool IsWholeValue(ReadOnlySpan<byte> text)
    {
        try
        {
            var reader = new Utf8JsonReader(text);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
