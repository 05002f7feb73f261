using System.Security.Cryptography;
using Cluster.Backup;
using Cluster.Silo.Stores;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>The copies of tables' files, which all backups in a folder share. Each copy ends with the SHA-256 of its content.</summary>
/// <param name="store">The store of the backups.</param>
/// <param name="backup">The key of a backup in the folder.</param>
internal sealed class TableCopies(FileStore store, string backup)
{
    /// <summary>Each upload holds one part in memory.</summary>
    private const int Parallelism = 4;

    private readonly string _folder = backup[..(backup.LastIndexOf('/') + 1)] + "table-files/";

    /// <summary>Copies the files that have no copy yet, and reads each new copy back.</summary>
    public async Task AddAsync(IReadOnlyList<TableCopy> files, FileStores stores, CancellationToken cancellationToken) =>
        await ForEachAsync((await FindAsync(files, cancellationToken)).Where(found => found.Copy is null), async (found, token) =>
        {
            var (from, key) = stores.Resolve($"{found.File.Location}/{found.File.Path}");
            if (await from.FindAsync(key, token) is not { } original)
            {
                // A vacuum may delete the files of earlier versions meanwhile.
                if (found.File.IsNeeded)
                    throw StoreException.Changed(from.PathOf(key));

                return;
            }

            await using var content = await from.OpenAsync(original, 0, original.Length, token);
            await using var upload = new StoreUpload(store, _folder + found.File.Name, token);
            await upload.WriteAsync(await BackupFile.CopyAsync(content, upload, found.File.Length, token), token);
            var copy = await upload.CommitAsync();
            try
            {
                await ReadAsync(found.File, copy, Stream.Null, token);
            }
            catch (ClusterException)
            {
                await store.DeleteAsync(copy.Key, token);
                throw;
            }
        }, cancellationToken);

    public async Task VerifyAsync(IReadOnlyList<TableCopy> files, bool readsCopies, CancellationToken cancellationToken)
    {
        var copies = await RequireAsync(files, cancellationToken);
        if (readsCopies)
            await ForEachAsync(copies, (found, token) => ReadAsync(found.File, found.Copy, Stream.Null, token), cancellationToken);
    }

    /// <summary>Writes each file below its <see cref="TableCopy.Location"/>.</summary>
    public async Task RestoreAsync(IReadOnlyList<TableCopy> files, FileStores stores, CancellationToken cancellationToken) =>
        await ForEachAsync(await RequireAsync(files, cancellationToken), async (found, token) =>
        {
            var (to, key) = stores.Resolve($"{found.File.Location}/{found.File.Path}");
            await using var upload = new StoreUpload(to, key, token);
            await ReadAsync(found.File, found.Copy, upload, token);
            await upload.CommitAsync();
        }, cancellationToken);

    public Task DeleteAsync(IEnumerable<string> names, CancellationToken cancellationToken) =>
        ForEachAsync(names, async (name, token) => await store.DeleteAsync(_folder + name, token), cancellationToken);

    private async Task<IEnumerable<(TableCopy File, StoredFile? Copy)>> FindAsync(IReadOnlyList<TableCopy> files, CancellationToken token)
    {
        var listed = (files.Count == 0 ? [] : await store.ListAsync(_folder, token)).ToDictionary(copy => (copy.Key, copy.Length));
        return files.Select(file => (file, listed.GetValueOrDefault((_folder + file.Name, file.Length + SHA256.HashSizeInBytes))));
    }

    private async Task<List<(TableCopy File, StoredFile Copy)>> RequireAsync(IReadOnlyList<TableCopy> files, CancellationToken token) =>
    [
        .. (await FindAsync(files, token)).Where(found => found.File.IsNeeded || found.Copy is not null).Select(found =>
            (found.File, found.Copy ?? throw Damaged(found.File, "is missing or cut short. Keep table-files beside the backup"))),
    ];

    private async ValueTask ReadAsync(TableCopy file, StoredFile copy, Stream to, CancellationToken cancellationToken)
    {
        await using var content = await store.OpenAsync(copy, 0, copy.Length, cancellationToken);
        var computed = await BackupFile.CopyAsync(content, to, file.Length, cancellationToken);
        var stored = new byte[computed.Length];
        await content.ReadExactlyAsync(stored, cancellationToken);
        if (!computed.SequenceEqual(stored))
            throw Damaged(file, "does not match its checksum. Delete it, so that the next backup copies it again");
    }

    private static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, ValueTask> work, CancellationToken token) =>
        Parallel.ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = token }, work);

    private ClusterException Damaged(TableCopy file, string problem) =>
        new($"{store.PathOf(_folder + file.Name)}, the backup's copy of {file.Location}/{file.Path}, {problem}.");
}
