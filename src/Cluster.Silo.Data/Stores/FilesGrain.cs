using Cluster.Files;
using Cluster.Formats;
using Cluster.Security;
using Cluster.Silo.Security;
using Cluster.Silo.Tables;
using Cluster.Storage;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Cluster.Silo.Stores;

/// <summary>Serves <see cref="ClusterFiles"/> on the client's gateway, so that a piece crosses the network only once.</summary>
[Reentrant, PreferLocalPlacement]
[GrainType(IFilesGrain.GrainName)]
internal sealed class FilesGrain(FileStores stores, WriteRules rules, TargetGuard targets) : Grain, IFilesGrain
{
    private const int MaxEntries = 200_000;

    private readonly Guid _activation = Guid.NewGuid();

    public Task<Guid> IdentifyAsync(CancellationToken cancellationToken) => Task.FromResult(_activation);

    public Task<StoreInfo[]> ListStoresAsync(CancellationToken cancellationToken) =>
        Task.FromResult(stores.All.Select(store => new StoreInfo(store.Name, store.IsReadOnly)).ToArray());

    public Task<FileEntry[]> ListAsync(string path, bool recursive, CancellationToken cancellationToken) =>
        UseAsync(path, async (store, key) =>
        {
            // A file named 'why?.csv' takes precedence over the glob with that text.
            IReadOnlyList<StoredFile> files = await store.FindAsync(key, cancellationToken) is { } exact ? [exact]
                : recursive ? await store.ListAsync(AsFolder(key), cancellationToken)
                : await store.ListFolderAsync(key, cancellationToken);

            // Deleting 'b [1].csv' a second time must not delete 'b 1.csv'.
            if (files.Count == 0 && !IsFolder(key))
                files = await store.MatchAsync(key, cancellationToken, GlobOptions.LiteralBrackets);

            return files.Count <= MaxEntries
                ? files.Select(file => EntryOf(store, file)).ToArray()
                : throw new FileStoreException(
                    FileStoreError.Refused, $"'{path}' has more than {MaxEntries:N0} entries. Name a subfolder, or use a glob.");
        });

    public Task<FileEntry?> FindAsync(string path, CancellationToken cancellationToken) => UseAsync(path, async (store, key) =>
        await store.FindAsync(key, cancellationToken) is { } file ? EntryOf(store, file)
        : key.Length == 0 || (await store.ListFolderAsync(key, cancellationToken)).Count > 0 ? FolderOf(store, key)
        : null);

    public Task<Immutable<byte[]>> ReadAsync(FileEntry file, long offset, CancellationToken cancellationToken) =>
        UseAsync(file.Path, async (store, key) =>
        {
            rules.CheckDownload(WriteRules.Caller, store.Name, key);
            var piece = new byte[Math.Min(IFilesGrain.PieceBytes, file.Length - offset)];
            var version = new StoredFile(key, file.Length, file.Modified.GetValueOrDefault(), file.Version!);
            if (WriteRules.Caller is { } program)
            {
                await using var head = store.OpenBackup(version, cancellationToken);
                if (await BackupMarks.MatchAsync(key, head, cancellationToken))
                    rules.CheckCall(program, new("download a backup", [GuardedCall.Operator]));
            }

            await using var content = await store.OpenAsync(version, offset, piece.Length, readsBackups: true, cancellationToken);
            await content.ReadExactlyAsync(piece, cancellationToken);
            return piece.AsImmutable();
        });

    public Task<FileEntry> PutAsync(string path, byte[] content, bool isNew, CancellationToken cancellationToken) =>
        ChangeAsync(path, async (store, key) =>
        {
            await targets.CheckWriteAsync(store, key, cancellationToken);
            if (!isNew)
                await store.PutAsync(key, content, cancellationToken);
            else if (!await store.TryCreateAsync(key, content, cancellationToken))
                throw ETags.Changed($"file {path}");

            return EntryOf(store, await store.FindWrittenAsync(key, cancellationToken));
        });

    public Task<string> BeginAsync(string path, CancellationToken cancellationToken) => ChangeAsync(path, async (store, key) =>
    {
        await targets.CheckWriteAsync(store, key, cancellationToken);
        return await store.BeginAsync(key, cancellationToken);
    });

    public Task<string> PutPartAsync(string path, string upload, int number, byte[] content, CancellationToken cancellationToken) =>
        ChangeAsync(path, (store, key) => store.PutPartAsync(key, upload, number, content, cancellationToken));

    public Task<FileEntry> CompleteAsync(string path, string upload, string[] tags, CancellationToken cancellationToken) =>
        ChangeAsync(path, async (store, key) => EntryOf(store, await store.CompleteAsync(key, upload, tags, cancellationToken)));

    public Task AbortAsync(string path, string upload, CancellationToken cancellationToken) => ChangeAsync(path, async (store, key) =>
    {
        await store.AbortAsync(key, upload, cancellationToken);
        return true;
    });

    public Task<bool> DeleteAsync(string path, CancellationToken cancellationToken) => ChangeAsync(path, async (store, key) =>
    {
        await targets.CheckDeleteAsync(store, key, cancellationToken);
        if (await store.FindAsync(key, cancellationToken) is not null)
        {
            await store.DeleteAsync(key, cancellationToken);
            return true;
        }

        return (await store.ListFolderAsync(key, cancellationToken)).Count > 0 ? throw NotAFile(path) : false;
    });

    private static FileStoreException NotAFile(string path) => new(FileStoreError.Refused, $"'{path}' is a folder. Name a file in it.");

    private static bool IsFolder(string key) => key is "" or [.., '/'];

    private static string AsFolder(string key) => IsFolder(key) ? key : key + "/";

    private static FileEntry FolderOf(FileStore store, string key) => new(store.PathOf(AsFolder(key)), 0, null, null);

    private static FileEntry EntryOf(FileStore store, StoredFile file) =>
        IsFolder(file.Key) ? FolderOf(store, file.Key) : new(store.PathOf(file.Key), file.Length, file.Modified, file.Version);

    private Task<T> ChangeAsync<T>(string path, Func<FileStore, string, Task<T>> change) => UseAsync(path, (store, key) =>
    {
        if (IsFolder(key))
            throw NotAFile(path);

        rules.Check(WriteRules.Caller, store.Name, key);
        return change(store, key);
    });

    /// <summary>Runs an operation off the grain scheduler, and converts store exceptions to the client's exception type.</summary>
    private async Task<T> UseAsync<T>(string path, Func<FileStore, string, Task<T>> use)
    {
        try
        {
            var (store, key) = stores.Resolve(path);
            return await Task.Run(() => use(store, key));
        }
        catch (StoreException e)
        {
            var error = e switch
            {
                { IsChanged: true } => FileStoreError.Changed,
                { IsFull: true } => FileStoreError.Full,
                { IsTransient: true } => FileStoreError.Unavailable,
                _ => FileStoreError.Refused,
            };
            throw new FileStoreException(error, e.Message);
        }
    }
}
