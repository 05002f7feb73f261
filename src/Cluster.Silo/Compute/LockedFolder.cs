namespace Cluster.Silo.Compute;

/// <summary>
/// A temporary folder that is created on first use and deleted when the silo stops. Folders left by killed processes are recognized by
/// their unlocked lock file, and are deleted too.
/// </summary>
internal sealed class LockedFolder(string root) : IDisposable
{
    private const string LockName = ".lock";
    private readonly Lock _gate = new();

    private string? _folder;
    private FileStream? _lock;
    private bool _disposed;

    public string FullName
    {
        get
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                return _folder ??= Open();
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_disposed)
                return;

            _disposed = true;
            _lock?.Dispose();
            if (_folder is not null)
                Delete(_folder);
        }
    }

    private string Open()
    {
        Directory.CreateDirectory(root);
        foreach (var left in Directory.EnumerateDirectories(root))
            DeleteIfLeft(left);

        // Take the lock before giving the folder its final name, so that no other process mistakes it for an orphan.
        var folder = Path.Combine(root, Guid.NewGuid().ToString("N"));
        var making = folder + ".new";
        _ = OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(making)
            : Directory.CreateDirectory(making, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        _lock = new FileStream(Path.Combine(making, LockName), FileMode.CreateNew, FileAccess.Write, FileShare.None);
        Directory.Move(making, folder);
        return folder;
    }

    private static void DeleteIfLeft(string folder)
    {
        var lockFile = Path.Combine(folder, LockName);

        // Skip folders that are being created: the lock file exists briefly before its owner locks it.
        if (!File.Exists(lockFile) || folder.EndsWith(".new", StringComparison.Ordinal))
            return;

        try
        {
            using (new FileStream(lockFile, FileMode.Open, FileAccess.Write, FileShare.None))
                Delete(folder);
        }
        catch (IOException)
        {
            // Another silo holds the lock and uses the folder.
        }
    }

    private static void Delete(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // Another silo on this machine deleted the orphaned folder first.
        }
    }
}
