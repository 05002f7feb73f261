using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Provides one task's models, table schemas and data file writer. Not thread-safe.</summary>
internal sealed class TaskTables(HostedJob job, HostedTask task, CancellationToken cancellationToken) : IDisposable
{
    private IDisposable? _writer;

    public TaskModel OpenModel(PinnedModel model) =>
        job.Models.Open(model, warning => task.Warnings = (task.Warnings ?? []).Append(warning).ToArray());

    public BindColumn BindingOf(int source) => new TableBinding(job.Tables.Read[source]).Bind;

    /// <summary>Reads the deletion vector that a source has for a file, or returns null.</summary>
    public DeletedRows? DeletedIn(InputFile file, int source)
    {
        if (file.Deletions?.GetValueOrDefault(source) is not { } json)
            return null;

        try
        {
            var (location, vector) = JsonSerializer.Deserialize<KeyValuePair<string, DeletionVector>>(json);
            var (store, root) = job.Services.Stores.Resolve($"{location}/");
            return new(Task.Run(() => vector.ReadAsync(new(store, root), cancellationToken)).GetAwaiter().GetResult());
        }
        catch (Exception e) when (e is TableException or IOException)
        {
            throw new InputException(e.Message, e);
        }
    }

    public TableWriter<T> CreateWriter<T>()
    {
        _writer?.Dispose();
        var writer = new TableWriter<T>(
            job.Services.Stores, job.Tables.Write!.Location, job.Tables.Written!, job.Services.Blocks.CreateScratchFile, cancellationToken);
        _writer = writer;
        return writer;
    }

    public void Dispose() => _writer?.Dispose();
}

/// <summary>Writes a task's items to data files, and emits each <see cref="TableFile"/> as JSON.</summary>
internal sealed class TableWriting<T>(Func<TableWriter<T>> create, MapOutput files) : Receiver<T>
{
    private TableWriter<T>? _writer;

    public override void Take(T item) => (_writer ??= create()).Add(item);

    public override void Complete()
    {
        foreach (var file in _writer?.Complete() ?? [])
            files.Emit(JsonSerializer.SerializeToUtf8Bytes(file), 1);

        // After Concat, the items of another input may follow.
        _writer = null;
    }
}
