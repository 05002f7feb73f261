using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Provides one task's models, table schemas and data file writer. Not thread-safe.</summary>
internal sealed class TaskTables(HostedJob job, CancellationToken cancellationToken) : IDisposable
{
    private IDisposable? _writer;

    public JobModels Models => job.Models;

    public BindColumn BindingOf(int source) => new TableBinding(job.Tables.Read[source]).Bind;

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
