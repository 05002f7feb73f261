using Cluster.Shared;


namespace Cluster.Silo.Storage.Log;

/// <summary>A folder on a disk, held by one process at a time through a lock file that the kernel releases when the process dies.</summary>
internal sealed class PhysicalLogDirectory : ILogDirectory
{
    private const string LockName = "lock";
    private readonly FileStream _lock;

    /// <exception cref="IOException">Another process holds the folder.</exception>
    public PhysicalLogDirectory(string path)
    {
        Path = System.IO.Path.GetFullPath(path);
        Disk.CreatePrivateFolder(Path);
        try
        {
            _lock = new FileStream(Full(LockName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
        }
        catch (IOException exception)
        {
            throw new IOException($"The log folder {Path} is in use by another process. Give each silo a folder of its own.", exception);
        }
    }

    public string Path { get; }

    public IReadOnlyList<string> List() =>
        [.. Directory.EnumerateFiles(Path).Select(file => System.IO.Path.GetFileName(file)).Where(name => name != LockName)];

    public ILogFile Create(string name) => new PhysicalLogFile(Full(name), FileMode.CreateNew);

    public ILogFile Open(string name) => new PhysicalLogFile(Full(name), FileMode.Open);

    public void Rename(string from, string to) => Disk.Replace(Full(from), Full(to));

    public void Delete(string name) => Disk.Delete(Full(name));

    public void Sync() => Disk.FlushFolder(Path, isRequired: true);

    public void Dispose() => _lock.Dispose();

    private string Full(string name) => System.IO.Path.Combine(Path, name);
}
