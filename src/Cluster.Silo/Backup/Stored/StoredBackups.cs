using Cluster.Backup;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Microsoft.Extensions.Options;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>How thoroughly the copies of a backup's tables are examined.</summary>
internal enum CopyCheck
{
    Lengths,
    Checksums,

    /// <summary>Checks the checksums, and makes damaged copies again from the tables.</summary>
    Repair,
}

/// <summary>Writes, checks and deletes backups in stores.</summary>
internal sealed class StoredBackups(
    BackupSource source, CatalogStorage catalog, DeltaTables tables, FileStores stores, IOptions<ClusterBackupOptions> options)
{
    /// <summary>Writes a backup, and reads it back. It gets its name last, so it never appears without its tables.</summary>
    /// <param name="path">The file.</param>
    /// <param name="without">What to leave out. The summary names the other tables that cannot be restored.</param>
    /// <param name="rereads">Given the size of all copies, chooses those of earlier backups to read again.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    public async Task<BackupSummary> CreateAsync(
        string path, BackupParts without, Func<long, Predicate<TableCopy>> rereads, CancellationToken cancellationToken)
    {
        var (store, key) = stores.Resolve(path);
        store.CheckKey(key);
        await store.CheckWritableAsync(cancellationToken);
        await store.CheckParentsAsync(key, cancellationToken);
        if (await store.FindAsync(key, cancellationToken) is { } existing
            ? !IsBackup(store, existing, cancellationToken)
            : (await store.ListFolderAsync(key, cancellationToken)).Count > 0)
        {
            throw new ClusterException($"{path} exists and is not a backup. Choose another name.");
        }

        var cut = new TableCut(catalog, tables);
        await using var upload = new StoreUpload(store, key, cancellationToken);
        var files = await source.WriteAsync(upload, without, cut, isInline: false, cancellationToken);
        var copies = new TableCopies(store, key) { Originals = cut, Reads = rereads(files.Sum(file => file.Length)) };
        foreach (var table in files.GroupBy(file => file.Location))
        {
            // A file that was listed and is gone has met a vacuum or a drop, so the next attempt can be whole.
            var found = await copies.CheckAsync(table.Key, table, cancellationToken);
            if (found.Problem is not null && !cut.Damage.ContainsKey(table.Key))
                throw new ClusterException($"{table.Key} changed during the backup, or the store is faulty. Try again. {found.Problem}");
        }

        var written = await upload.CommitAsync();
        try
        {
            return await ReadAsync(store, written, copies, cut.Damage, cancellationToken);
        }
        catch (ClusterException)
        {
            // A damaged backup must not count as one.
            await store.DeleteAsync(key, cancellationToken);
            throw;
        }
    }

    /// <summary>Checks the checksums of the file and of its tables' copies. The summary names the damaged tables.</summary>
    public async Task<BackupSummary> VerifyAsync(string path, CancellationToken cancellationToken)
    {
        var (store, file) = await FindAsync(path, cancellationToken);
        return await ReadAsync(store, file, CopiesOf(store, file.Key, CopyCheck.Checksums), null, cancellationToken);
    }

    /// <summary>Describes a backup, or those of a folder, the newest first. The default is the folder of automatic backups.</summary>
    public async Task<StoredBackup[]> InspectAsync(string? path, CopyCheck check, CancellationToken cancellationToken)
    {
        path ??= options.Value.Path is { Length: > 0 } configured
            ? configured
            : throw new ClusterException($"Name a folder in a store, because {ClusterBackupOptions.SectionName}:Path is not set.");
        var (store, key) = stores.Resolve(path);
        var files = await store.FindAsync(key, cancellationToken) is { } named
            ? [named]
            : await ListAsync(store, key, cancellationToken);
        var (copies, found) = (CopiesOf(store, files.FirstOrDefault()?.Key ?? key, check), new List<StoredBackup>());
        foreach (var file in files)
        {
            try
            {
                found.Add(new(store.PathOf(file.Key), await ReadAsync(store, file, copies, null, cancellationToken), null));
            }
            catch (ClusterException damaged)
            {
                found.Add(new(store.PathOf(file.Key), null, damaged.Message));
            }
            catch (StoreException e) when (e.IsChanged)
            {
                // The schedule has deleted this backup meanwhile.
            }
        }

        return [.. found.OrderByDescending(backup => backup.Summary?.TakenAt)];
    }

    /// <summary>Downloads a backup file, and returns the copies of its tables.</summary>
    public async Task<TableCopies> DownloadAsync(string path, Stream to, CancellationToken cancellationToken)
    {
        var (store, file) = await FindAsync(path, cancellationToken);
        await using var content = await store.OpenAsync(file, 0, file.Length, readsBackups: true, cancellationToken);
        await content.CopyToAsync(to, cancellationToken);
        return new(store, file.Key);
    }

    public async Task<(SavedTables Tables, TableCopies Copies)> OpenTablesAsync(string path, CancellationToken cancellationToken)
    {
        var (store, file) = await FindAsync(path, cancellationToken);
        return ((await ReadFileAsync(store, file, cancellationToken)).Tables, new(store, file.Key));
    }

    /// <summary>Deletes backups, and those of their copies that no other backup in the folder uses.</summary>
    public static async Task DeleteAsync(FileStore store, string folder, StoredFile[] backups, CancellationToken cancellationToken)
    {
        var unused = new HashSet<string>();
        foreach (var backup in backups)
        {
            unused.UnionWith(await NamesOfCopiesAsync(backup));
            await store.DeleteAsync(backup.Key, cancellationToken);
        }

        if (unused.Count == 0)
            return;

        foreach (var other in await ListAsync(store, folder, cancellationToken))
            unused.ExceptWith(await NamesOfCopiesAsync(other));

        await new TableCopies(store, folder).DeleteAsync(unused, cancellationToken);

        async Task<IEnumerable<string>> NamesOfCopiesAsync(StoredFile file)
        {
            try
            {
                var saved = (await ReadFileAsync(store, file, cancellationToken)).Tables;
                return saved.Files.SelectMany(table => table).Select(copy => copy.Name);
            }
            catch (ClusterException)
            {
                // A damaged backup cannot be restored, so it needs no copies.
                return [];
            }
        }
    }

    private static async Task<List<StoredFile>> ListAsync(FileStore store, string folder, CancellationToken cancellationToken) =>
    [
        .. (await store.ListFolderAsync(folder, cancellationToken)).Where(file => !file.IsFolder)
            .Where(file => file.Key.EndsWith(".backup", StringComparison.Ordinal) || IsBackup(store, file, cancellationToken)),
    ];

    public static bool IsBackup(FileStore store, StoredFile file, CancellationToken cancellationToken)
    {
        using var content = store.OpenBackup(file, cancellationToken);
        return BackupFile.HasSignature(content);
    }

    private static async Task<(BackupSummary Summary, SavedTables Tables)> ReadFileAsync(
        FileStore store, StoredFile file, CancellationToken cancellationToken)
    {
        await using var content = new BufferedStream(store.OpenBackup(file, cancellationToken), 1 << 20);
        var summary = await BackupFile.VerifyAsync(content, store.PathOf(file.Key), cancellationToken);
        return (summary, SavedTables.Read(content, () => store.OpenBackup(file, cancellationToken)));
    }

    private static async Task<BackupSummary> ReadAsync(
        FileStore store, StoredFile file, TableCopies copies, IReadOnlyDictionary<string, string>? damage, CancellationToken token)
    {
        var (summary, saved) = await ReadFileAsync(store, file, token);
        var found = new List<BackupTable>();
        foreach (var entry in saved.Managed)
        {
            var table = await (saved.Inline ?? copies).CheckAsync(entry.Name, saved.Files[entry.Location!], token);
            found.Add((damage?.GetValueOrDefault(entry.Location!), table.Problem) switch
            {
                (null, _) => table,
                (var own, null) => table with { Warning = $"{own} The backup has a copy: restore the table from it.", HasLostFile = true },
                (var own, _) => table with { Problem = own },
            });
        }

        summary.Tables = found;
        return summary;
    }

    private TableCopies CopiesOf(FileStore store, string backup, CopyCheck check) => new(store, backup)
    {
        Reads = _ => check != CopyCheck.Lengths,
        Originals = check == CopyCheck.Repair && !store.IsReadOnly ? new(catalog, tables) : null,
    };

    private async Task<(FileStore, StoredFile)> FindAsync(string path, CancellationToken cancellationToken)
    {
        var (store, key) = stores.Resolve(path);
        return (store, await store.FindAsync(key, cancellationToken)
            ?? throw new ClusterException($"There is no backup file {path}. 'cluster backups list' lists those of a folder."));
    }
}
