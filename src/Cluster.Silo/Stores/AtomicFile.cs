using System.Runtime.InteropServices;
using Cluster.Storage;

namespace Cluster.Silo.Stores;

/// <summary>Moves and deletes files durably. Below a root, a folder exists only while it has files, as in a bucket.</summary>
internal static partial class AtomicFile
{
    private const int NoEntry = 2;
    private const int Exists = 17;
    private const int Attempts = 20;

    /// <summary>Returns false if the target exists and <paramref name="overwrite"/> is false.</summary>
    public static bool TryMove(string source, string target, bool overwrite, string root)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                var isMoved = TryMove(source, target, overwrite);
                FlushFolders(target, root);
                return isMoved;
            }
            catch (IOException) when (attempt < Attempts && File.Exists(source))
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
                File.Delete(path);
        }
        catch (DirectoryNotFoundException)
        {
            return;
        }

        try
        {
            Folders(path, root).SkipLast(1).TakeWhile(folder => new DirectoryInfo(folder).LinkTarget is null).ToList()
                .ForEach(Directory.Delete);
        }
        catch (IOException)
        {
            // The folder has other files, or a concurrent deletion removed it.
        }

        FlushFolders(path, root);
    }

    public static void FlushFolders(string path, string root)
    {
        foreach (var folder in Folders(path, root))
        {
            try
            {
                FolderSync.Flush(folder);
            }
            catch (IOException e) when (e.HResult == NoEntry)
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

    private static bool TryMove(string source, string target, bool overwrite)
    {
        if (overwrite || OperatingSystem.IsWindows())
        {
            try
            {
                File.Move(source, target, overwrite);
                return true;
            }
            catch (IOException) when (!overwrite && File.Exists(target))
            {
                return false;
            }
        }

        // On Unix, File.Move checks for the target and then renames, so two racing writers can both succeed.
        var error = Link(source, target) == 0 ? 0 : Marshal.GetLastPInvokeError();
        File.Delete(error is 0 or Exists ? source : throw new IOException(Marshal.GetPInvokeErrorMessage(error), error));
        return error == 0;
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    public static partial int Link(string existing, string created);
}
