using System.Runtime.InteropServices;

namespace Cluster.Storage;

/// <summary>Makes a rename durable. On Unix this requires flushing the folder, for which .NET has no API.</summary>
internal static class FolderSync
{
    private const int ReadOnly = 0;
    private const int InvalidArgument = 22;

    /// <param name="folder">The folder.</param>
    /// <param name="isRequired">Whether a file system that cannot flush folders is an error, too.</param>
    public static void Flush(string folder, bool isRequired = false)
    {
        if (OperatingSystem.IsWindows())
            return;

        var descriptor = Open(folder, ReadOnly);
        if (descriptor < 0)
            throw Failure(folder, Marshal.GetLastPInvokeError());

        var error = Sync(descriptor) == 0 ? 0 : Marshal.GetLastPInvokeError();
        _ = Close(descriptor);

        // Some network file systems cannot flush a folder and return EINVAL. Durability then depends on the file system.
        if (error != 0 && (isRequired || error != InvalidArgument))
            throw Failure(folder, error);
    }

    private static IOException Failure(string folder, int error) =>
        new($"The folder {folder} cannot be flushed: {Marshal.GetPInvokeErrorMessage(error)}", error);

    [DllImport("libc", EntryPoint = "open", SetLastError = true, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Sync(int descriptor);

    [DllImport("libc", EntryPoint = "close", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Close(int descriptor);
}
