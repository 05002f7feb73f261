using Cluster.Shared;


namespace Cluster.Silo.Stores;

/// <summary>Moves and deletes files durably. Below a root, a folder exists only while it has files, as in a bucket.</summary>
internal static class AtomicFile
{
    private const int Attempts = 20;

    /// <summary>Returns false if the target exists and <paramref name="overwrite"/> is false.</summary>
    public static bool TryMove(string source, string target, bool overwrite, string root)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                if (overwrite)
                    Disk.Replace(source, target);

                var isMoved = overwrite || Disk.TryMove(source, target);
                FlushFolders(target, root);
                return isMoved;
            }
            catch (IOException e) when (e is not FileInUseException && attempt < Attempts && File.Exists(source))
            {
                // A concurrent deletion may have removed the folder while it was empty.
            }
        }
    }

    public static void Delete(string path, string root)
    {
        try
        {
            if (!Directory.Exists(path))
                Disk.Delete(path);
        }
        catch (DirectoryNotFoundException)
        {
            return;
        }

        foreach (var folder in Folders(path, root).SkipLast(1))
        {
            if (new DirectoryInfo(folder).LinkTarget is not null || !Disk.TryDeleteEmptyFolder(folder))
                break;
        }

        FlushFolders(path, root);
    }

    public static void FlushFolders(string path, string root)
    {
        foreach (var folder in Folders(path, root))
        {
            try
            {
                Disk.FlushFolder(folder);
            }
            catch (DirectoryNotFoundException)
            {
                // The folder was deleted. Flushing its parent makes that durable.
            }
        }
    }

    /// <summary>The ancestors of a path, up to and including the root.</summary>
    private static IEnumerable<string> Folders(string path, string root)
    {
        for (var folder = Path.GetDirectoryName(path); folder?.Length >= root.Length; folder = Path.GetDirectoryName(folder))
            yield return folder;
    }
}
