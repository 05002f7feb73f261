using System.Collections.Concurrent;
using System.Text.Json;
using Cluster.Shared;
using Cluster.Silo.Stores;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Workers;

/// <summary>
/// Gives one worker the cached files of its current query, as hard links in a folder of its own. DuckDB may read that folder, and not the
/// rest of the cache. Symbolic links would not do, because DuckDB checks their targets.
/// </summary>
internal sealed class WorkerFiles(FileStores stores, FileCache cache) : IDisposable
{
    private const int MaxConcurrentFetches = 8;

    private readonly ConcurrentDictionary<string, CachedFile> _pinned = [];

    /// <summary>The folder; empty until <see cref="Prepare"/> is called.</summary>
    public string Folder { get; private set; } = "";

    /// <exception cref="WorkerFailedException">The folder cannot be created.</exception>
    public void Prepare()
    {
        try
        {
            Folder = Directory.CreateDirectory(Folder is "" ? Path.Combine(cache.Folder, $"links-{Guid.NewGuid():N}") : Folder).FullName;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new WorkerFailedException(Unusable(e), e);
        }
    }

    /// <summary>Fetches the files of a <see cref="WorkerFrameKind.Fetch"/> frame, and returns the reply to it.</summary>
    public async Task<WorkerFrame> FetchAsync(WorkerFrame wanted, QueryInputs inputs, CancellationToken cancellationToken)
    {
        var (names, without) = JsonSerializer.Deserialize<FileFetch>(wanted.Content)!;
        if (names.Sum(name => inputs.Files[name].Length) is var bytes && bytes > cache.Capacity)
        {
            return QueryWorkers.Failure($"The query reads {bytes:N0} bytes from stores, and the silo's cache holds {cache.Capacity:N0}. "
                + "Read fewer files, or raise Cluster:Files:CacheBytes.");
        }

        try
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentFetches, CancellationToken = cancellationToken };
            await Parallel.ForEachAsync(names, options, (name, stop) => LinkAsync(name, inputs, without, stop))
                .ConfigureAwait(false);
            return new WorkerFrame(WorkerFrameKind.Fetch, []);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return QueryWorkers.Failure(e is StoreException ? e.Message : Unusable(e));
        }
    }

    /// <summary>Removes the links, and lets the cache drop the files.</summary>
    public void Release()
    {
        if (_pinned.IsEmpty)
            return;

        foreach (var file in _pinned.Values)
            file.Dispose();

        _pinned.Clear();
        if (Directory.Exists(Folder))
            Array.ForEach(Directory.GetDirectories(Folder), Disk.DeleteFolder);
    }

    public void Dispose()
    {
        if (Folder.Length > 0)
            Disk.DeleteFolder(Folder);
    }

    private static string Unusable(Exception e) =>
        $"The silo cannot link the query's files into its cache: {e.Message.TrimEnd('.')}. Check the disk of Cluster:Files:CacheFolder, "
        + "whose file system must have hard links.";

    private async ValueTask LinkAsync(string name, QueryInputs inputs, string[]? without, CancellationToken cancellationToken)
    {
        // Resolving also refuses a key that would lead out of the folder.
        var (store, key) = stores.Resolve(inputs.PathOf(name));
        var file = inputs.Files[name];
        var stored = new StoredFile(key, file.Length, file.Modified, file.Version);
        var part = without is [] || file.Length < FileFetch.SparseBytes
            ? null
            : new PartialCopy(() => ParquetPieces.FindAsync(store, stored, cancellationToken), piece => without?.Contains(piece) == false);
        var copy = await cache.GetAsync(store, stored, part, cancellationToken).ConfigureAwait(false);
        if (!_pinned.TryAdd(name, copy))
        {
            // The query has linked the file before, with fewer columns.
            copy.Dispose();
            return;
        }

        var link = Path.Join(Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        Disk.Link(copy.Path, link);
    }
}
