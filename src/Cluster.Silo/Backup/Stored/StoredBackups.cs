using Cluster.Backup;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Backup;

/// <summary>Writes, verifies and deletes backups in stores.</summary>
internal sealed class StoredBackups(BackupSource source, TableCut tables, FileStores stores)
{
    /// <summary>The backup gets its name last, so it never appears without its tables.</summary>
    public async Task<BackupSummary> CreateAsync(string path, bool withTables, CancellationToken cancellationToken)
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

        await using var upload = new StoreUpload(store, key, cancellationToken);
        var files = await source.WriteAsync(upload, withTables ? tables : null, cancellationToken);
        await new TableCopies(store, key).AddAsync(files, stores, cancellationToken);
        await upload.CommitAsync();
        try
        {
            return await VerifyAsync(path, readsCopies: false, cancellationToken);
        }
        catch (ClusterException)
        {
            // A damaged backup must not count as one.
            await store.DeleteAsync(key, cancellationToken);
            throw;
        }
    }

    /// <summary>Checks the file's checksum. Of the tables' copies, it checks either the checksums or only the lengths.</summary>
    public async Task<BackupSummary> VerifyAsync(string path, bool readsCopies, CancellationToken cancellationToken)
    {
        var (store, file) = await FindAsync(path, cancellationToken);
        await using var content = store.OpenSeekable(file, cancellationToken);
        var summary = await BackupFile.VerifyAsync(content, path, cancellationToken);
        await new TableCopies(store, file.Key).VerifyAsync(TableFilesOf(store, file, cancellationToken), readsCopies, cancellationToken);
        return summary;
    }

    /// <summary>Downloads a backup file, and returns the copies of its tables.</summary>
    public async Task<TableCopies> DownloadAsync(string path, Stream to, CancellationToken cancellationToken)
    {
        var (store, file) = await FindAsync(path, cancellationToken);
        await using var content = await store.OpenAsync(file, 0, file.Length, cancellationToken);
        await content.CopyToAsync(to, cancellationToken);
        return new(store, file.Key);
    }

    /// <summary>Deletes backups, and those of their copies that no other backup in the folder uses.</summary>
    public static async Task DeleteAsync(FileStore store, string folder, StoredFile[] backups, CancellationToken cancellationToken)
    {
        var unused = new HashSet<string>();
        foreach (var backup in backups)
        {
            try
            {
                unused.UnionWith(CopiesOf(backup));
            }
            finally
            {
                // A damaged backup is reported once, and does not block later deletions.
                await store.DeleteAsync(backup.Key, cancellationToken);
            }
        }

        if (unused.Count == 0)
            return;

        foreach (var other in (await store.ListFolderAsync(folder, cancellationToken)).Where(file => !file.IsFolder))
            unused.ExceptWith(CopiesOf(other));

        await new TableCopies(store, folder).DeleteAsync(unused, cancellationToken);

        IEnumerable<string> CopiesOf(StoredFile file) =>
            IsBackup(store, file, cancellationToken) ? TableFilesOf(store, file, cancellationToken).Select(copy => copy.Name) : [];
    }

    private static bool IsBackup(FileStore store, StoredFile file, CancellationToken cancellationToken)
    {
        using var content = store.OpenSeekable(file, cancellationToken);
        return BackupFile.HasSignature(content);
    }

    private static List<BackupContent.TableCopy> TableFilesOf(FileStore store, StoredFile file, CancellationToken cancellationToken)
    {
        using var content = new BufferedStream(store.OpenSeekable(file, cancellationToken), 1 << 20);
        return [.. BackupContent.ReadTables(content).OfType<BackupContent.TableCopy>()];
    }

    private async Task<(FileStore, StoredFile)> FindAsync(string path, CancellationToken cancellationToken)
    {
        var (store, key) = stores.Resolve(path);
        return (store, await store.FindAsync(key, cancellationToken)
            ?? throw new ClusterException($"There is no backup file {path}. 'cluster files ls' lists the files of a folder."));
    }
}
