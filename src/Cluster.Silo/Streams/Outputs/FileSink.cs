using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Appends the items of epochs to a file, in which each stands once.</summary>
internal abstract class FileSink<T>(string path, ItemFormat<T> format, StreamOutput output, FileGuard? guard) : IStreamSink<T>
{
    private readonly PublishedFile _file = new(path, output, guard);

    public ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => ValueTask.FromResult(_file.Open());

    public ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        // An epoch without items leaves nothing behind, and may be published as often as one likes.
        if (items.Count == 0 || epoch <= _file.Open())
        {
            return ValueTask.CompletedTask;
        }

        var text = new RowWriter();
        var at = _file.FindEnd();
        if (at == 0)
        {
            format.Begin(text);
        }

        foreach (var item in items)
        {
            format.Write(text, item);
        }

        _file.Append(epoch, at, text.Written);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

internal sealed class TextFileSink(TextOutput file, StreamOutput output, FileGuard? guard = null)
    : FileSink<string>(file.Path, new TextItems(), output, guard)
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

internal sealed class CsvFileSink<T>(CsvOutput<T> file, StreamOutput output, FileGuard? guard = null)
    : FileSink<T>(file.Path, new CsvFormat<T>(file.EscapeFormulas), output, guard);

internal sealed class JsonFileSink<T>(JsonOutput<T> file, StreamOutput output, FileGuard? guard = null)
    : FileSink<T>(file.Path, ItemFormats.Of<T>(ItemFormats.Json), output, guard);
