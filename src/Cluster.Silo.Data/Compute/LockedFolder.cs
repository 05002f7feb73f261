using Cluster.Shared;

namespace Cluster.Silo.Compute;

/// <summary>
/// A temporary folder that is created on first use and deleted when the silo stops. Folders left by killed processes are recognized by
/// the unlocked lock file beside them, and are deleted too.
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

    /// <summary>Deletes the folders of processes that have ended.</summary>
    public static void DeleteAbandoned(string root)
    {
        foreach (var left in Directory.CreateDirectory(root).EnumerateDirectories())
            DeleteIfLeft(left.FullName);
    }

    private string Open()
    {
        DeleteAbandoned(root);

        // The lock comes first, so that no other process mistakes the folder for an orphan.
        var folder = Path.Combine(root, Guid.NewGuid().ToString("N"));
        _lock = new FileStream(folder + LockName, FileMode.CreateNew, FileAccess.Write, FileShare.None);
        return Disk.CreatePrivateFolder(folder);
    }

    private static void DeleteIfLeft(string folder)
    {
        var lockFile = folder + LockName;
        if (!File.Exists(lockFile))
            return;

        try
        {
            new FileStream(lockFile, FileMode.Open, FileAccess.Write, FileShare.None).Dispose();
            Delete(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another silo holds the lock and uses the folder, or is deleting it.
        }
    }

    private static void Delete(string folder)
    {
        Disk.DeleteFolder(folder);
        if (File.Exists(folder + LockName))
            Disk.Delete(folder + LockName);
    }
}
