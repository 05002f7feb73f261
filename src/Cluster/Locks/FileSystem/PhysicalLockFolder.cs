using System.Globalization;
using System.Text;
using Cluster.Locks.Local;
using Cluster.Shared;

namespace Cluster.Locks.FileSystem;

/// <summary>
/// A lock's folder on a local or network file system. It requires only an atomic rename that fails if the source does not exist.
/// </summary>
internal sealed class PhysicalLockFolder(string root, string name) : ILockFolder
{
    private const string OwnerEnding = ".owner";
    private const int MaxAttempts = 100;

    private readonly string _path = Path.Combine(root, LockFileName.Of(name));

    public FileLockState ReadState()
    {
        for (var look = 0; look < MaxAttempts; look++)
        {
            try
            {
                // A listing during a rename may show both names, or none.
                var states = Directory.EnumerateFiles(_path).Select(file => FileLockState.TryParse(Path.GetFileName(file)))
                    .OfType<FileLockState>().ToList();
                if (states.Count > 0)
                    return states.MaxBy(state => state.Token);
            }
            catch (DirectoryNotFoundException)
            {
                Create();
            }
        }

        throw new ClusterException(
            $"The folder {_path} of the lock {name} has no state file (TOKEN.free or TOKEN.held.LEASE). "
            + $"It was deleted; "
                +
            "put it back with a token no smaller than the newest that was issued, or delete the folder if the protected "
            + "resource can be reset.");
    }

    public bool TryReplace(FileLockState from, FileLockState to)
    {
        try
        {
            // The target cannot exist: it has a new token, or is the only release of its token.
            Disk.Replace(Path.Combine(_path, from.FileName), Path.Combine(_path, to.FileName));
        }
        catch (FileNotFoundException)
        {
            return false;
        }

        // A grant must survive a power failure, or its token would be reissued. A lost release only costs a wait for the lease.
        if (to.IsHeld)
            Disk.FlushFolder(_path);
        return true;
    }

    public void WriteOwner(long token, FileLockOwner owner)
    {
        using var file = Disk.OpenShared(OwnerFile(token), FileMode.Create, FileAccess.Write);
        RandomAccess.Write(file, Encoding.UTF8.GetBytes(owner.Write()), 0);
        Disk.Flush(file);
    }

    public bool Beat(long token, long count)
    {
        try
        {
            using var file = Disk.OpenShared(OwnerFile(token), FileMode.Open, FileAccess.Write);
            RandomAccess.Write(file, Encoding.UTF8.GetBytes(FileLockOwner.WriteBeat(count)), 0);

            // On a network file system, other machines see only flushed data.
            Disk.Flush(file);
            return true;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    public string? ReadOwner(long token)
    {
        try
        {
            return Disk.ReadText(OwnerFile(token));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public void DeleteOwnerFiles(long upTo)
    {
        foreach (var file in Directory.EnumerateFiles(_path, "*" + OwnerEnding))
        {
            if (long.TryParse(Path.GetFileNameWithoutExtension(file), NumberStyles.None, CultureInfo.InvariantCulture, out var token)
                && token <= upTo)
            {
                Disk.Delete(file);
            }
        }
    }

    private string OwnerFile(long token) => Path.Combine(_path, string.Create(CultureInfo.InvariantCulture, $"{token}{OwnerEnding}"));

    /// <summary>
    /// Creates the folder and its initial state with one rename, so that an existing lock can never be initialized again.
    /// </summary>
    private void Create()
    {
        Directory.CreateDirectory(root);
        var made = Path.Combine(root, $".{Guid.NewGuid():N}.new");
        Directory.CreateDirectory(made);
        File.Create(Path.Combine(made, FileLockState.New.FileName)).Dispose();
        Disk.FlushFolder(made);
        try
        {
            Disk.MoveFolder(made, _path);
            Disk.FlushFolder(root);
        }
        catch (IOException) when (Directory.Exists(_path))
        {
            Disk.DeleteFolder(made); // another process was faster
        }
    }
}
