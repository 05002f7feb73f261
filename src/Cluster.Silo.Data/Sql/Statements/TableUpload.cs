using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Describes a worker's files for a table's log, and uploads them.</summary>
/// <param name="stores">The silo's stores.</param>
/// <param name="table">Where the files go.</param>
/// <param name="schema">The table's columns.</param>
/// <param name="staging">Holds the files.</param>
/// <param name="written">The files.</param>
/// <param name="partition">The partition of all files, or null if the worker has partitioned the rows.</param>
internal sealed class TableUpload(
    FileStores stores, TableDestination table, TableSchema schema, StagingFolder staging, IReadOnlyList<WrittenFile> written,
    IReadOnlyDictionary<string, string?>? partition)
{
    /// <summary>Each upload holds one part in memory.</summary>
    private const int Uploads = 4;

    public IReadOnlyList<TableFile> Files { get; } =
        [.. written.Select(file => Describe(file, staging.PathOf(file), stores, table, schema, partition))];

    /// <summary>Uploads the files. If that fails, deletes them again.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await ForEachAsync((store, key, path) => store.PutFileAsync(key, path, stop), stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // VACUUM deletes the files that remain if the store is unreachable.
            await ForEachAsync((store, key, _) => store.DeleteAsync(key, CancellationToken.None), CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private static TableFile Describe(
        WrittenFile file, string path, FileStores stores, TableDestination table, TableSchema schema,
        IReadOnlyDictionary<string, string?>? partition)
    {
        var (store, root) = stores.Resolve($"{table.Location}/");
        partition ??= schema.PartitionColumns.ToDictionary(
            name => name, name => TablePartitions.Value(schema.Find(name)!, file.Partition[schema.Find(name)!.Name]));
        var ranges = schema.Columns.Where(column => file.Ranges.ContainsKey(column.Name))
            .Select(column => (column, RangeOf(file.Ranges[column.Name], column.Type)));
        return new TableFile(
            TablePartitions.NewPath(store, root, schema.PartitionColumns, partition, tag: table.Tag), new FileInfo(path).Length, partition,
            FileStatistics.Write(file.Rows, ranges));
    }

    private static ColumnRange RangeOf(WrittenRange range, string type) => range is { Min: { } min, Max: { } max }
        ? new ColumnRange(TableValues.Parse(type, min), TableValues.Parse(type, max), range.Nulls)
        : new ColumnRange(null, null, range.Nulls);

    private Task ForEachAsync(Func<FileStore, string, string, Task> action, CancellationToken stop) => Parallel.ForAsync(
        0, Files.Count, new ParallelOptions { MaxDegreeOfParallelism = Uploads, CancellationToken = stop }, (index, _) =>
        {
            var (store, key) = stores.Resolve($"{table.Location}/{Files[index].Path}");
            return new ValueTask(action(store, key, staging.PathOf(written[index])));
        });
}
