using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text.Json;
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
        var (paths, without) = JsonSerializer.Deserialize<FileFetch>(wanted.Content)!;
        if (OperatingSystem.IsWindows())
            return QueryWorkers.Failure("A silo on Windows cannot query stores or tables. Run the silos in WSL or in Linux containers.");

        if (paths.Sum(path => inputs.Files[path].Length) is var bytes && bytes > cache.Capacity)
        {
            return QueryWorkers.Failure($"The query reads {bytes:N0} bytes from stores, and the silo's cache holds {cache.Capacity:N0}. "
                + "Read fewer files, or raise Cluster:Files:CacheBytes.");
        }

        try
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentFetches, CancellationToken = cancellationToken };
            await Parallel.ForEachAsync(paths, options, (path, stop) => LinkAsync(path, inputs.Files[path], without, stop))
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
        Delete(Path.Combine(Folder, "store:"));
    }

    public void Dispose()
    {
        if (Folder.Length > 0)
            Delete(Folder);
    }

    private static void Delete(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // The cache removes its folder when the silo stops.
        }
    }

    private static string Unusable(Exception e) =>
        $"The silo cannot link the query's files into its cache: {e.Message} Check the disk of Cluster:Files:CacheFolder.";

    private async ValueTask LinkAsync(string path, PinnedFile file, string[]? without, CancellationToken cancellationToken)
    {
        // Resolving also refuses a key that would lead out of the folder.
        var (store, key) = stores.Resolve(path);
        var stored = new StoredFile(key, file.Length, file.Modified, file.Version);
        var part = without is [] || file.Length < FileFetch.SparseBytes
            ? null
            : new PartialCopy(() => ParquetPieces.FindAsync(store, stored, cancellationToken), name => without?.Contains(name) == false);
        var copy = await cache.GetAsync(store, stored, part, cancellationToken).ConfigureAwait(false);
        if (!_pinned.TryAdd(path, copy))
        {
            // The query has linked the file before, with fewer columns.
            copy.Dispose();
            return;
        }

        var link = Path.Join(Folder, path);
        Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        if (AtomicFile.Link(copy.Path, link) != 0)
            throw new IOException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}.");
    }
}
