using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Data.Pipelines;
using Cluster.Shared;
using Cluster.Silo.Files;
using Cluster.Streams;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Appends each epoch's items to a file exactly once.</summary>
internal abstract class FileSink<T>(string path, Func<ItemFormat<T>> createFormat, StreamOutput output, FileGuard? guard, ILogger? logger)
    : IStreamSink<T>, IRemembersResults
{
    private static readonly JsonSerializerOptions StrictJson = new()
    {
        Converters = { new StrictText<string>(), new StrictText<char>() },
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    private readonly PublishedFile _file = StorePaths.IsStorePath(path)
        ? throw new ResultException(
            $"The output {path} is in a store, where a stream cannot append to a file. Write to a table with TableOutput<T> instead.")
        : new(path, output, guard, logger);

    private ItemFormat<T> _format = createFormat();

    public bool Appends => true;

    public ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => ValueTask.FromResult(_file.Open());

    public Task<string?> FindEarlierResultsAsync(CancellationToken cancellationToken) =>
        Task.FromResult(_file.HasResults() ? $"The file {path}" : null);

    public ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        // An empty epoch writes nothing, so repeating it is harmless.
        if (items.Count == 0 || epoch <= _file.Open())
            return ValueTask.CompletedTask;

        var text = new RowWriter();
        _format.Begin(text);
        var starts = new int[items.Count + 1];
        var refused = new Dictionary<int, string>();
        for (var i = 0; i < items.Count; i++)
        {
            starts[i] = text.Length;
            if (Write(text, items[i]) is { } reason)
                refused[i] = $"A result cannot be written to {path}: {reason} Correct it or leave it out before the output.";
        }

        if (refused.Count > 0)
            throw new BadResultsException(refused);

        starts[^1] = text.Length;
        _file.Append(epoch, text.Written, starts);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Writes an item, or returns why it cannot be written.</summary>
    private string? Write(RowWriter text, T item)
    {
        var start = text.Length;
        try
        {
            _format.Write(text, item);

            // The formats write U+FFFD for a lone surrogate, as they do for that character itself.
            if (text.Written[start..].IndexOf("\uFFFD"u8) >= 0 || text.Written[start..].IndexOf(@"\uFFFD"u8) >= 0)
                JsonSerializer.SerializeToUtf8Bytes(item, StrictJson);

            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The properties of the user's type may throw anything, and leave the format in the middle of a line.
            _format = createFormat();
            return item is null ? "It is null." : e is EncoderFallbackException ? "It has an unpaired surrogate character." : e.Message;
        }
    }

    /// <summary>Throws for a string or a character that UTF-8 cannot hold.</summary>
    private sealed class StrictText<TText> : JsonConverter<TText>
        where TText : notnull
    {
        private readonly UTF8Encoding _strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

        public override TText Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, TText value, JsonSerializerOptions options) =>
            writer.WriteStringValue(_strict.GetBytes($"{value}"));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, TText value, JsonSerializerOptions options) =>
            writer.WritePropertyName(_strict.GetBytes($"{value}"));
    }
}

internal sealed class TextFileSink(TextOutput file, StreamOutput output, FileGuard? guard = null, ILogger<TextFileSink>? logger = null)
    : FileSink<string>(file.Path, () => new TextItems(), output, guard, logger)
{
    private sealed class TextItems : ItemFormat<string>
    {
        public override void Write(RowWriter to, string item)
        {
            to.WriteText(item);
            to.Write((byte)'\n');
        }
    }
}

internal sealed class CsvFileSink<T>(
    CsvOutput<T> file, StreamOutput output, FileGuard? guard = null, ILogger<CsvFileSink<T>>? logger = null)
    : FileSink<T>(file.Path, () => new CsvFormat<T>(file.EscapeFormulas, HeaderOf(file.Path)), output, guard, logger)
{
    /// <summary>The columns that an earlier build has given the file, or null.</summary>
    private static string[]? HeaderOf(string path)
    {
        try
        {
            if (new FileInfo(path) is not { Exists: true, Length: > 0 })
                return null;

            using var file = Disk.OpenShared(path);
            var head = new byte[64 << 10];
            var end = head.AsSpan(0, RandomAccess.Read(file, head, 0)).IndexOf((byte)'\n');
            return end < 0 ? null : Encoding.UTF8.GetString(head, 0, end).Split(',');
        }
        catch (Exception e) when (e is FileNotFoundException or UnauthorizedAccessException)
        {
            // The file was just rotated, or the first write will report that it is protected.
            return null;
        }
    }
}

internal sealed class JsonFileSink<T>(
    JsonOutput<T> file, StreamOutput output, FileGuard? guard = null, ILogger<JsonFileSink<T>>? logger = null)
    : FileSink<T>(file.Path, () => ItemFormats.Of<T>(ItemFormats.Json), output, guard, logger);
