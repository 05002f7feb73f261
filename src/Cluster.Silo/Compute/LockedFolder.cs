namespace Cluster.Silo.Compute;

/// <summary>
/// A temporary folder that is created at first use and deleted when the silo ends. Folders of killed processes are recognized by a lock
/// that nobody holds, and are deleted as well.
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
            {
                return;
            }

            _disposed = true;
            _lock?.Dispose();
            if (_folder is not null)
            {
                Delete(_folder);
            }
        }
    }

    private string Open()
    {
        Directory.CreateDirectory(root);
        foreach (var left in Directory.EnumerateDirectories(root))
        {
            DeleteIfLeft(left);
        }

        // The lock stands before the folder has its name, so that no other process takes it for one that was left behind.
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

        // In a folder that is being made, the file exists a moment before its owner has locked it.
        if (!File.Exists(lockFile) || folder.EndsWith(".new", StringComparison.Ordinal))
        {
            return;
        }

        try
        {
            using (new FileStream(lockFile, FileMode.Open, FileAccess.Write, FileShare.None))
            {
                Delete(folder);
            }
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
            // Another silo of this machine was faster in taking away what a dead one left.
        }
    }
}
