using Cluster.Silo.Compute;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Stores;

/// <summary>A local copy of a file in a store. The cache keeps it at least until this object is disposed.</summary>
internal sealed class CachedFile(string path, Action release) : IDisposable
{
    private Action? _release = release;

    public string Path => path;

    public void Dispose() => Interlocked.Exchange(ref _release, null)?.Invoke();
}

/// <summary>Local copies of files in stores, by store, key and version. The least recently used copies make room for new ones.</summary>
internal sealed class FileCache(string root, long capacity) : IDisposable
{
    private readonly LockedFolder _folder = new(root);
    private readonly SemaphoreSlim _downloads = new(8);
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Path, string Version, long Length), LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _unused = [];
    private long _bytes;
    private long _bytesInUse;
    private long _fetchedBytes;

    public string Folder => _folder.FullName;

    public long Capacity => capacity;

    /// <summary>The bytes downloaded since the silo started.</summary>
    public long FetchedBytes => Interlocked.Read(ref _fetchedBytes);

    public static string RootOf(IServiceProvider services) =>
        services.GetRequiredService<IOptions<ClusterFilesOptions>>().Value.CacheFolder is { Length: > 0 } folder
            ? Path.Combine(Path.GetFullPath(folder), "cluster-cache")
            : services.GetRequiredService<IOptions<ClusterDataOptions>>().Value.WorkRoot();

    /// <summary>Returns a copy with the file's extension. Concurrent callers share one download.</summary>
    /// <exception cref="StoreException">The file cannot be read, has changed, or does not fit.</exception>
    public async Task<CachedFile> GetAsync(FileStore store, StoredFile file, CancellationToken cancellationToken)
    {
        var node = Pin(store.PathOf(file.Key), file);
        var entry = node.Value;
        try
        {
            await entry.Turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                if (!File.Exists(entry.Copy))
                {
                    await DownloadAsync(store, file, entry.Copy, cancellationToken).ConfigureAwait(false);
                }
            }
            finally
            {
                entry.Turn.Release();
            }

            return new CachedFile(entry.Copy, () => Unpin(node));
        }
        catch
        {
            Unpin(node);
            throw;
        }
    }

    public void Dispose() => _folder.Dispose();

    private LinkedListNode<Entry> Pin(string path, StoredFile file)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue((path, file.Version, file.Length), out var node))
            {
                MakeRoom(path, file.Length);
                var ending = string.Concat(file.Key.TakeLast(24).Select(c => char.IsAsciiLetterOrDigit(c) || c == '.' ? c : '_'));
                node = new(new Entry(path, file, Path.Combine(Folder, $"{Guid.NewGuid():N}-{ending}")));
                _entries.Add((path, file.Version, file.Length), node);
                _bytes += file.Length;
            }

            node.List?.Remove(node);
            _bytesInUse += node.Value.Pins++ == 0 ? file.Length : 0;
            return node;
        }
    }

    private void Unpin(LinkedListNode<Entry> node)
    {
        lock (_gate)
        {
            if (--node.Value.Pins == 0)
            {
                _bytesInUse -= node.Value.File.Length;
                _unused.AddLast(node);
            }
        }
    }

    private void MakeRoom(string path, long length)
    {
        if (_bytesInUse + length > capacity)
        {
            throw new StoreException(
                $"{path} ({length:N0} bytes) does not fit the silo's cache, where {_bytesInUse:N0} of {capacity:N0} bytes are in use. "
                + $"Read fewer files at once, or raise {ClusterFilesOptions.SectionName}:{nameof(ClusterFilesOptions.CacheBytes)}.");
        }

        while (_bytes + length > capacity && _unused.First is { Value: var oldest })
        {
            File.Delete(oldest.Copy);
            _unused.RemoveFirst();
            _entries.Remove((oldest.Path, oldest.File.Version, oldest.File.Length));
            _bytes -= oldest.File.Length;
        }
    }

    private async Task DownloadAsync(FileStore store, StoredFile file, string copy, CancellationToken cancellationToken)
    {
        var partial = copy + ".part";
        await _downloads.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            using (var source = await store.OpenAsync(file, 0, file.Length, cancellationToken).ConfigureAwait(false))
            using (var target = File.Create(partial, bufferSize: 0))
            {
                await source.CopyToAsync(target, 1 << 20, cancellationToken).ConfigureAwait(false);
            }

            File.Move(partial, copy);
            Interlocked.Add(ref _fetchedBytes, file.Length);
        }
        catch (IOException e) when (e is not StoreException)
        {
            throw new StoreException(
                $"{store.PathOf(file.Key)} cannot be cached: {e.Message}. Check the disk of {ClusterFilesOptions.SectionName}:CacheFolder.",
                e);
        }
        finally
        {
            _downloads.Release();
            File.Delete(partial);
        }
    }

    private sealed record Entry(string Path, StoredFile File, string Copy)
    {
        public SemaphoreSlim Turn { get; } = new(1);

        public int Pins { get; set; }
    }
}
