using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>Lists a query's store paths as DuckDB lists local ones. The worker applies the file rules afterwards.</summary>
internal sealed class StoreListing(FileStores stores, QueryInputs inputs)
{
    private bool _hasSeenLog;

    /// <inheritdoc cref="QueryInputs.Pin"/>
    public string Pin(FileStore store, StoredFile file) =>
        inputs.Pin(store.PathOf(file.Key), new PinnedFile(file.Length, file.Modified, file.Version));

    /// <summary>Adds the files of a file, folder or glob to the inputs, and returns the name by which the worker knows it.</summary>
    /// <exception cref="StoreException">The path has no files, cannot be listed, or has the rows of a Delta table.</exception>
    public async Task<string> AddAsync(string given, string? function, CancellationToken cancellationToken)
    {
        var (store, key) = stores.Resolve(given);
        var path = QueryInputs.PlainName(store.PathOf(key));
        var isGlob = Glob.HasWildcards(key);
        if (!inputs.Listings.ContainsKey(path) && (isGlob || !inputs.Files.ContainsKey(path)))
        {
            var named = await store.FindAsync(key, cancellationToken).ConfigureAwait(false);

            // Some tools mark a folder with an empty file of the same name.
            var files = named is { Length: > 0 } ? []
                : isGlob ? await store.GlobAsync(key, GlobOptions.Hidden, See, cancellationToken).ConfigureAwait(false)
                : await store.ListAsync(key is "" or [.., '/'] ? key : $"{key}/", cancellationToken).ConfigureAwait(false);
            files.ToList().ForEach(See);
            if (files.Count == 0)
                return Pin(store, named ?? throw new StoreException($"No files found that match the pattern \"{given}\""));

            inputs.Listings[path] = [.. files.Select(file => Pin(store, file))];
        }

        // Functions such as parquet_metadata describe files, whichever version they belong to.
        if (function?.ToUpperInvariant() is null or "READ_PARQUET" or "PARQUET_SCAN" && inputs.Listings.TryGetValue(path, out var listed))
        {
            var keys = listed.Select(link => inputs.PathOf(link)[(path.Length - key.Length)..]);

            // Without a log below the listed folder, checking one file is enough. That saves a request for each partition.
            keys = _hasSeenLog ? keys : keys.Where(file => DeltaFolders.Candidates([file]).Any()).Take(1);
            await StoredDeltaFolders.RefuseAsync(store, key, keys, cancellationToken).ConfigureAwait(false);
        }

        return function is null || isGlob || !inputs.Listings.ContainsKey(path)
            ? path
            : throw new StoreException($"{given} is a folder. Give the function a glob, such as '{given.TrimEnd('/')}/**/*.csv'.");
    }

    private void See(StoredFile file) => _hasSeenLog |= !file.IsFolder && file.Key.Contains(DeltaFolders.Log, StringComparison.Ordinal);
}
