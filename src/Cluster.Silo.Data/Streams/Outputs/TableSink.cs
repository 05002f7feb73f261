using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Commits the items of an epoch together with its number. A driver that publishes the epoch again finds the number.</summary>
internal sealed class TableSink<T>(
    ITableOutput sink, StreamOutput output, DeltaTables tables, TableWrites writes, TableMaintenance maintenance, TimeProvider time,
    ILogger<TableUpkeep> logger, KeyedTables keyed, RowField[]? fields = null) : IKeyedSink<T>, IRemembersResults
{
    private readonly string _application = KeyedTables.ApplicationOf(output);
    private readonly TableUpkeep _upkeep = sink.Keys is null ? new(maintenance, time, logger) : keyed.NewUpkeep();
    private RecordColumns<T>? _columns;

    public bool Appends => sink.Keys is null;

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken)
    {
        var (write, _) = await BeginAsync(cancellationToken);
        if (sink.DeletionVectors)
            await writes.EnableDeletionVectorsAsync(write, cancellationToken);

        return (await ReadAsync(write, cancellationToken)).ProgressOf(_application) ?? 0;
    }

    public async Task<string?> FindEarlierResultsAsync(CancellationToken cancellationToken)
    {
        var write = await writes.BeginAsOwnerAsync(sink.Table, cancellationToken);
        var table = write.Schema is null ? null : await tables.ReadAsync(write.Location, null, cancellationToken);
        return table is { Files.Count: > 0 } && CopyOwners.HasEpochOf(table, output.Stream) ? $"The table {sink.Table}" : null;
    }

    public ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken) =>
        PublishAsync(epoch, items, [], cancellationToken);

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, IReadOnlyList<T> removed, CancellationToken cancellationToken)
    {
        var (write, columns) = await BeginAsync(cancellationToken);
        var table = await ReadAsync(write, cancellationToken);
        if (items.Count + removed.Count == 0 || table.ProgressOf(_application) >= epoch)
            return;

        await Task.Run(() => ThrowIfRefused(columns, items), cancellationToken);
        if (sink.Keys is not null)
        {
            await keyed.PublishAsync(
                sink.Table, new(_application, epoch), run => ReplaceAsync(run, items, removed, cancellationToken), cancellationToken);
            _upkeep.Start(write, await tables.ReadAsync(write.Location, null, cancellationToken));
            return;
        }

        var files = await Task.Run(() => WriteAsync(table.Log, columns, items, cancellationToken), cancellationToken);
        _upkeep.Start(write, await writes.CommitEpochAsync(write, files, new(_application, epoch), cancellationToken));
    }

    public ValueTask DisposeAsync() => _upkeep.DisposeAsync();

    /// <summary>A stream of format 2 has claimed its keyed table, and so recognizes another table of that name.</summary>
    private async Task<TableSnapshot> ReadAsync(TableWrite write, CancellationToken cancellationToken)
    {
        var table = await tables.ReadAsync(write.Location, null, cancellationToken);
        var hasClaimed = sink.Keys is not null && output.Format >= 2;
        return hasClaimed && !CopyOwners.StreamsOf(table)[output.Stream].Contains(output.Life) ? throw KeyedTables.Gone(sink.Table) : table;
    }

    private async Task ReplaceAsync(ChangeRun run, IReadOnlyList<T> items, IReadOnlyList<T> removed, CancellationToken cancellationToken)
    {
        var (columns, text) = (ColumnsFor(run.Target.Table.Schema), new RowWriter());
        var latest = items.AggregateBy(item => KeyOf(item)!, default(T)!, (_, item) => item, KeyComparer.Instance).ToList();
        var keys = latest.Select(row => row.Key).Union(removed.Select(KeyOf).OfType<byte[]>(), KeyComparer.Instance);
        run.Edit.Added.AddRange(await WriteAsync(run.Target.Table.Log, columns, latest.ConvertAll(row => row.Value), cancellationToken));
        run.Edit.Counts = new(latest.Count, 0, 0);
        await keyed.DeleteAsync(run, columns.Keys, [.. keys], cancellationToken);

        byte[]? KeyOf(T item)
        {
            try
            {
                text.Length = 0;
                columns.KeyOf(item).ToList().ForEach(value => TextValues.Write(text, value));
                return text.Written.ToArray();
            }
            catch (TableException)
            {
                // The table has no row with a key that it cannot hold.
                return null;
            }
        }
    }

    private async Task<IReadOnlyList<TableFile>> WriteAsync(
        DeltaLog log, RecordColumns<T> columns, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        var stem = sink.Keys is null ? TablePartitions.StreamStem : TablePartitions.BatchStem;
        using var writer = new DataFileWriter(log.Store, log.Root, columns.Schema, stem);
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
        var write = sink.Keys is null
            ? await writes.BeginAsync(sink.Table, WriteMode.Append, $"{Guid.NewGuid():N}", null, cancellationToken)
            : await keyed.FindAsync(sink.Table, cancellationToken);
        if (write.Schema is null)
        {
            var schema = TableRecords.SchemaFor(typeof(T), sink.PartitionBy ?? [], null, fields);
            await writes.CommitAsync(write, schema, [], cancellationToken);
            return await BeginAsync(cancellationToken);
        }

        return (write, ColumnsFor(write.Schema));
    }

    private RecordColumns<T> ColumnsFor(TableSchema schema) => _columns?.Schema.IsSameAs(schema) == true
        ? _columns
        : _columns = new(TableRecords.SchemaFor(typeof(T), sink.PartitionBy ?? [], schema, fields), fields, sink.Keys);
}
