using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Shared;

/// <summary>The calls of <see cref="Disk"/> for which .NET has no API on Unix.</summary>
internal static class UnixFiles
{
    private const int NoEntry = 2;
    private const int Interrupted = 4;
    private const int Exists = 17;
    private const int InvalidArgument = 22;

    /// <summary>Returns false if the new name is taken.</summary>
    public static bool TryLink(string existing, string created) =>
        Link(existing, created) == 0 || (Marshal.GetLastPInvokeError() is not Exists and var error ? throw Failure(created, error) : false);

    public static void FlushData(SafeFileHandle file, string path)
    {
        while (SyncData(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                throw Failure($"fdatasync of {path} failed", error);
        }
    }

    public static void FlushFolder(string folder, bool isRequired)
    {
        var descriptor = Open(folder, flags: 0);
        var error = descriptor >= 0 && Sync(descriptor) == 0 ? 0 : Marshal.GetLastPInvokeError();
        if (descriptor >= 0)
            _ = Close(descriptor);

        if (error == NoEntry)
            throw new DirectoryNotFoundException($"The folder {folder} cannot be flushed, because it does not exist.");

        // Some network file systems cannot flush a folder and return EINVAL. Durability then depends on the file system.
        if (error != 0 && (isRequired || error != InvalidArgument))
            throw Failure($"The folder {folder} cannot be flushed", error);
    }

    /// <summary>Releases the advisory lock that .NET takes on each file that it opens.</summary>
    public static void Unlock(SafeFileHandle file) => _ = Lock(file, operation: 8);

    private static IOException Failure(string what, int error) => new($"{what}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    [DllImport("libc", EntryPoint = "link", SetLastError = true, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Link(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string existing, [MarshalAs(UnmanagedType.LPUTF8Str)] string created);

    [DllImport("libc", EntryPoint = "open", SetLastError = true, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Sync(int descriptor);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SyncData(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "flock")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Lock(SafeFileHandle file, int operation);

    [DllImport("libc", EntryPoint = "close")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Close(int descriptor);
}
