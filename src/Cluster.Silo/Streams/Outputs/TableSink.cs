using Cluster.Formats;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Commits the items of an epoch together with its number. A driver that publishes the epoch again finds the number.</summary>
internal sealed class TableSink<T>(
    TableOutput<T> sink, StreamOutput output, DeltaTables tables, TableWrites writes, TableMaintenance maintenance, TimeProvider time,
    ILogger<TableUpkeep> logger, RowField[]? fields = null) : IStreamSink<T>
{
    private readonly string _application = $"cluster-stream-{output}-{output.Life:N}";
    private readonly TableUpkeep _upkeep = new(maintenance, time, logger);
    private RecordColumns<T>? _columns;

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken)
    {
        var (write, _) = await BeginAsync(cancellationToken);
        return (await tables.ReadAsync(write.Location, null, cancellationToken)).ProgressOf(_application) ?? 0;
    }

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        var (write, columns) = await BeginAsync(cancellationToken);
        var table = await tables.ReadAsync(write.Location, null, cancellationToken);
        if (items.Count == 0 || table.ProgressOf(_application) >= epoch)
            return;

        var files = await Task.Run(() => WriteAsync(table.Log, columns, items, cancellationToken), cancellationToken);
        _upkeep.Start(write, await writes.CommitEpochAsync(write, files, new(_application, epoch), cancellationToken));
    }

    public ValueTask DisposeAsync() => _upkeep.DisposeAsync();

    private async Task<IReadOnlyList<TableFile>> WriteAsync(
        DeltaLog log, RecordColumns<T> columns, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        ThrowIfRefused(columns, items);
        using var writer = new DataFileWriter(log.Store, log.Root, columns.Schema, TablePartitions.StreamStem);
        foreach (var partition in items.GroupBy(item => TablePartitions.KeyOf(columns.PartitionOf(item))))
        {
            writer.Partition = columns.Schema.PartitionColumns.Zip(columns.PartitionOf(partition.First())).ToDictionary();
            foreach (var item in partition)
                await writer.AddedAsync(1, columns.Add(item, writer.Columns), cancellationToken);

            await writer.EndFileAsync(cancellationToken);
        }

        return writer.Files;
    }

    private void ThrowIfRefused(RecordColumns<T> columns, IReadOnlyList<T> items)
    {
        var refused = new Dictionary<int, string>();
        foreach (var (i, item) in items.Index())
        {
            try
            {
                columns.Check(item);
            }
            catch (TableException e)
            {
                refused[i] = $"The table {sink.Table} rejects the row. {e.Message}";
            }
        }

        if (refused.Count > 0)
            throw new BadResultsException(refused);
    }

    /// <summary>Looks the table up for each epoch, because it may have been dropped or have new columns.</summary>
    private async Task<(TableWrite, RecordColumns<T>)> BeginAsync(CancellationToken cancellationToken)
    {
        var write = await writes.BeginAsync(sink.Table, WriteMode.Append, $"{Guid.NewGuid():N}", null, cancellationToken);
        if (write.Schema is null)
        {
            var schema = TableRecords.SchemaFor(typeof(T), sink.PartitionBy ?? [], null, fields);
            await writes.CommitAsync(write, schema, [], cancellationToken);
            return await BeginAsync(cancellationToken);
        }

        if (_columns is null || !_columns.Schema.IsSameAs(write.Schema))
            _columns = new(TableRecords.SchemaFor(typeof(T), sink.PartitionBy ?? [], write.Schema, fields), fields);

        return (write, _columns);
    }
}
