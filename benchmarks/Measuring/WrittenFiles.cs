namespace Cluster.Benchmarks.Measuring;

/// <summary>Adds up the sizes of the files that appear below a store's folder, including those that are soon deleted again.</summary>
internal sealed class WrittenFiles : IDisposable
{
    private readonly FileSystemWatcher _watcher;
    private long _bytes;

    public WrittenFiles(string folder)
    {
        // A store moves each file to its place when it is complete.
        _watcher = new(folder) { IncludeSubdirectories = true, NotifyFilter = NotifyFilters.FileName };
        _watcher.Created += Count;
        _watcher.EnableRaisingEvents = true;
    }

    public long Bytes => Interlocked.Read(ref _bytes);

    public void Dispose() => _watcher.Dispose();

    private void Count(object sender, FileSystemEventArgs created)
    {
        if (new FileInfo(created.FullPath) is { Exists: true } file)
            Interlocked.Add(ref _bytes, file.Length);
    }
}
