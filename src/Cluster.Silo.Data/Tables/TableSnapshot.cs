using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>One version of a table. It never changes.</summary>
internal sealed class TableSnapshot(DeltaLog log, LogState state)
{
    /// <summary>Listing this many keys costs about as much as looking up one.</summary>
    private const int KeysPerLookup = 10;

    public DeltaLog Log { get; } = log;

    public LogState State { get; } = state;

    public TableSchema Schema { get; } = TableSubset.SchemaOf(log.Location, state);

    public string Location => Log.Location;

    public FileStore Store => Log.Store;

    public long Version => State.Version;

    /// <summary>The data files, in the order of the log.</summary>
    public IReadOnlyList<TableFile> Files =>
        field ??= State.Files.OrderBy(file => file.Value.Order).Select(file => FileOf(file.Key, file.Value.Add)).ToArray();

    /// <summary>The number of rows, if all files have statistics.</summary>
    public long? Rows => Files.Aggregate((long?)0, (rows, file) => rows + file.LiveRows);

    public string KeyOf(TableFile file) => Log.Root + file.Path;

    /// <summary>Whether this version has a file with exactly the same rows.</summary>
    public bool Has(TableFile file) => State.Files.TryGetValue(file.Path, out var own) && own.Add.DeletionVector == file.Deleted;

    public async Task<DeletedRows> ReadDeletedAsync(TableFile file, CancellationToken cancellationToken) =>
        file.Deleted is null ? new() : new(await file.Deleted.ReadAsync(Log, cancellationToken));

    /// <summary>The version that an application last recorded in the table, or null.</summary>
    public long? ProgressOf(string application) => State.Transactions.GetValueOrDefault(application)?.Version;

    /// <summary>A filter would skip a file whose partition's value was erased, and so not notice that the file is gone.</summary>
    public TableSnapshot ThrowIfErased() => State.LastErasure == long.MaxValue && State.Files.Keys.Any(ErasedFiles.IsErased)
        ? throw new TableException($"Version {Version} of the table needs a partition that a vacuum has erased. Read a later version.")
        : this;

    /// <summary>Finds files in the store, in the given order.</summary>
    /// <exception cref="TableException">A file is gone.</exception>
    public async Task<IReadOnlyList<StoredFile>> LocateAsync(IReadOnlyList<TableFile> files, CancellationToken cancellationToken)
    {
        var isListingCheaper = files.Count > DeltaLog.Parallelism
            && (2 * Version) + State.Files.Count + State.Tombstones.Count < (long)files.Count * KeysPerLookup;
        var listed = (isListingCheaper ? await Store.ListAsync(Log.Root, cancellationToken) : []).ToDictionary(file => file.Key);
        var found = new List<StoredFile>();
        foreach (var keys in files.Select(KeyOf).Chunk(DeltaLog.Parallelism))
            found.AddRange(await Task.WhenAll(keys.Select(FindAsync)));

        return found;

        async Task<StoredFile> FindAsync(string key) =>
            listed.GetValueOrDefault(key) ?? await Store.FindAsync(key, cancellationToken) ?? throw new TableException(
                $"Version {Version} of the table needs the file {Store.PathOf(key)}, which is gone. "
                + "Vacuum deletes the files of old versions: read a later version, or restore the file.");
    }

    /// <summary>Deletes files that were never committed. A vacuum deletes those that remain if the store is unreachable.</summary>
    public async Task TryDeleteAsync(IEnumerable<TableFile> files) =>
        await Parallel.ForEachAsync(files, (file, token) => new ValueTask(Store.DeleteAsync(KeyOf(file), token)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public TableFile FileOf(string path, AddAction add) => new(
        path, add.Size,
        Schema.PartitionColumns.ToDictionary(name => name, name => TableSubset.PartitionValue(Location, Schema.Find(name)!, add)),
        add.Stats)
    {
        Deleted = add.DeletionVector,
    };
}
