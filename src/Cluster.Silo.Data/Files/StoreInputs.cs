using Cluster.Silo.Stores;

namespace Cluster.Silo.Files;

/// <summary>How an <see cref="InputFile"/> reaches its store. The methods block.</summary>
internal interface IStoreInputs
{
    /// <summary>The current version of a file, or null.</summary>
    InputFile? Find(string path);

    /// <summary>Opens a file for reading at any position, without a buffer.</summary>
    Stream Open(InputFile file);
}

/// <summary>Lists and opens the input files that are in this silo's stores, without the cache. Its methods block.</summary>
internal sealed class StoreInputs(FileStores stores, CancellationToken cancellationToken) : IStoreInputs
{
    private const int MaxConcurrentInspections = 8;

    public FileStores Stores => stores;

    /// <summary>Calls a blocking function for each file, preserving order. Store files are processed on several threads.</summary>
    public static T[] InspectAll<T>(IReadOnlyList<InputFile> files, Func<InputFile, T> inspect, CancellationToken cancellation)
    {
        if (files.Count(file => file.Version is not null) < 2)
            return InspectEach(files);

        // Use dedicated threads, because the thread pool must stay free to receive the responses.
        var shares = files.Chunk(((files.Count - 1) / MaxConcurrentInspections) + 1).Select(share =>
            Task.Factory.StartNew(() => InspectEach(share), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        return [.. Task.WhenAll(shares).GetAwaiter().GetResult().SelectMany(share => share)];

        T[] InspectEach(IEnumerable<InputFile> share) => [.. share.Select(Inspect)];

        T Inspect(InputFile file)
        {
            cancellation.ThrowIfCancellationRequested();
            return inspect(file);
        }
    }

    /// <summary>Whether a failure was caused by a transient store error.</summary>
    public static bool IsTransient(Exception? failure) =>
        failure is StoreException store ? store.IsTransient : failure is not null && IsTransient(failure.InnerException);

    public InputFile InputOf(FileStore store, StoredFile file) =>
        new(store.PathOf(file.Key), file.Length, file.Modified.UtcTicks) { Version = file.Version, Reader = this };

    /// <summary>The files that a file, folder or glob matches.</summary>
    public IReadOnlyList<InputFile> Match(string path)
    {
        var (store, key) = stores.Resolve(path);
        return [.. store.MatchAsync(key, cancellationToken).GetAwaiter().GetResult().Select(file => InputOf(store, file))];
    }

    /// <inheritdoc cref="StoredDeltaFolders.RefuseAsync"/>
    public void RefuseTables(string path, IEnumerable<InputFile> files)
    {
        var (store, key) = stores.Resolve(path);
        var root = store.PathOf("").Length;
        StoredDeltaFolders.RefuseAsync(store, key, files.Select(file => file.Path[root..]), cancellationToken).GetAwaiter().GetResult();
    }

    public InputFile? Find(string path)
    {
        var (store, key) = stores.Resolve(path);
        return store.FindAsync(key, cancellationToken).GetAwaiter().GetResult() is { } file ? InputOf(store, file) : null;
    }

    /// <summary>Converts a store path to the <c>store://</c> form that listings use.</summary>
    public string Normalize(string path)
    {
        var (store, key) = stores.Resolve(path);
        return store.PathOf(key);
    }

    public Stream Open(InputFile file)
    {
        var (store, stored) = Locate(file);
        return store.OpenSeekable(stored, cancellationToken);
    }

    public (FileStore Store, StoredFile File) Locate(InputFile file)
    {
        var (store, key) = stores.Resolve(file.Path);
        return (store, new StoredFile(key, file.Length, new DateTimeOffset(file.ModifiedTicks, TimeSpan.Zero), file.Version!));
    }
}
