using Microsoft.Win32.SafeHandles;

namespace Cluster.Shared;

/// <summary>Files that only this process can read, and that disappear with it or when they are closed.</summary>
internal static class ScratchFile
{
    /// <summary>Opens an empty file.</summary>
    public static FileStream Create() => new(Unlink(Path.GetTempFileName(), FileOptions.None), FileAccess.ReadWrite, 64 << 10);

    /// <summary>Takes over a file in a subfolder of the temporary folder. The subfolder can be deleted while the file is open.</summary>
    public static SafeFileHandle Adopt(string path)
    {
        // Some Windows file systems list a deleted file until it is closed.
        if (OperatingSystem.IsWindows())
            Disk.Replace(path, path = Path.GetTempFileName());

        return Unlink(path, FileOptions.Asynchronous);
    }

    private static SafeFileHandle Unlink(string path, FileOptions options)
    {
        var file = Disk.OpenShared(path, FileMode.Open, FileAccess.ReadWrite, options);
        Disk.Delete(path);
        return file;
    }
}
