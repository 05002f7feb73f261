using Cluster.Shared;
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

/// <summary>A range of a file that only some readers need, such as a chunk of the named column.</summary>
internal sealed record FilePiece(string Name, long Start, long End);

/// <summary>Describes a sparse copy: finds a file's pieces, contiguous and in order, and selects the needed ones by name.</summary>
internal sealed record PartialCopy(Func<Task<FilePiece[]>> FindPieces, Predicate<string> Needs);

/// <summary>Caches local copies of stored files by store, key and version. Evicts the least recently used copies.</summary>
internal sealed class FileCache(string root, long capacity) : IDisposable
{
    private const int Downloads = 8;

    private readonly LockedFolder _folder = new(root);
    private readonly SemaphoreSlim _downloads = new(Downloads);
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
    public Task<CachedFile> GetAsync(FileStore store, StoredFile file, CancellationToken cancellationToken) =>
        GetAsync(store, file, null, cancellationToken);

    /// <summary>Returns a copy that may lack pieces that the reader does not need. Its full length counts against the capacity.</summary>
    public async Task<CachedFile> GetAsync(FileStore store, StoredFile file, PartialCopy? part, CancellationToken cancellationToken)
    {
        var node = Pin(store.PathOf(file.Key), file);
        var entry = node.Value;
        try
        {
            using var turn = await SemaphoreTurn.TakeAsync(entry.Turn, cancellationToken).ConfigureAwait(false);
            await FillAsync(store, entry, part, cancellationToken).ConfigureAwait(false);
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
                node = new(new Entry(path, file, Path.Combine(Folder, $"{Guid.NewGuid():N}-{ending.TrimEnd('.')}")));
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
            Disk.Delete(oldest.Copy);
            _unused.RemoveFirst();
            _entries.Remove((oldest.Path, oldest.File.Version, oldest.File.Length));
            _bytes -= oldest.File.Length;
        }
    }

    /// <summary>Downloads the needed pieces that the copy lacks. A piece counts as present only after it is fully written.</summary>
    private async Task FillAsync(FileStore store, Entry entry, PartialCopy? part, CancellationToken cancellationToken)
    {
        if (entry.Missing is null || !File.Exists(entry.Copy))
        {
            entry.Missing = part is not null && await part.FindPieces().ConfigureAwait(false) is [var first, ..] pieces
                ? [new("", 0, first.Start), .. pieces, new("", pieces[^1].End, entry.File.Length)]
                : [new("", 0, entry.File.Length)];
        }

        var ranges = new List<FilePiece>();
        foreach (var piece in entry.Missing.Where(IsNeeded))
        {
            if (ranges is [.., var last] && last.End == piece.Start)
                ranges[^1] = last with { End = piece.End };
            else
                ranges.Add(piece);
        }

        foreach (var batch in ranges.Chunk(Downloads))
        {
            await Task.WhenAll(batch.Select(range => DownloadAsync(store, entry.File, range, entry.Copy, cancellationToken)))
                .ConfigureAwait(false);
        }

        entry.Missing.RemoveAll(IsNeeded);

        bool IsNeeded(FilePiece piece) => part is null || piece.Name.Length == 0 || part.Needs(piece.Name);
    }

    private async Task DownloadAsync(FileStore store, StoredFile file, FilePiece range, string copy, CancellationToken cancellationToken)
    {
        using var turn = await SemaphoreTurn.TakeAsync(_downloads, cancellationToken).ConfigureAwait(false);
        try
        {
            using var source = await store.OpenAsync(file, range.Start, range.End - range.Start, cancellationToken).ConfigureAwait(false);
            using var target = new FileStream(Disk.OpenShared(copy, FileMode.OpenOrCreate, FileAccess.Write), FileAccess.Write, 0);
            target.Position = range.Start;
            await source.CopyToAsync(target, 1 << 20, cancellationToken).ConfigureAwait(false);
            Interlocked.Add(ref _fetchedBytes, range.End - range.Start);
        }
        catch (IOException e) when (e is not StoreException)
        {
            throw new StoreException(
                $"{store.PathOf(file.Key)} cannot be cached: {e.Message}. Check the disk of {ClusterFilesOptions.SectionName}:CacheFolder.",
                e);
        }
    }

    private sealed record Entry(string Path, StoredFile File, string Copy)
    {
        public SemaphoreSlim Turn { get; } = new(1);

        public List<FilePiece>? Missing { get; set; }

        public int Pins { get; set; }
    }
}
