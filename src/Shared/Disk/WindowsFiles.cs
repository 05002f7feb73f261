using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Shared;

/// <summary>The calls of <see cref="Disk"/> for which .NET has no API on Windows, or one with weaker guarantees.</summary>
internal static class WindowsFiles
{
    public const int AccessDenied = Win32 + 5;
    public const int SharingViolation = Win32 + 32;
    public const int FolderNotEmpty = Win32 + 145;

    private const int Win32 = unchecked((int)0x80070000);
    private const int FileNotFound = Win32 + 2;
    private const int PathNotFound = Win32 + 3;
    private const int AlreadyExists = Win32 + 183;

    private const uint DeleteAccess = 0x0001_0000;
    private const uint WriteAccess = 0x4000_0000;
    private const uint OpenFolders = 0x0200_0000;
    private const uint OpenLinksThemselves = 0x0020_0000;

    private const int RenameInfo = 3;
    private const int RenameInfoEx = 22;
    private const int ReplaceIfExists = 1;
    private const int EvenIfOpen = 2;

    [SupportedOSPlatform("windows")]
    public static FileStream CreatePrivate(string path, FileMode mode)
    {
        var security = WindowsAccess.OwnerOnly<FileSecurity>();
        return new FileInfo(path)
            .Create(mode, FileSystemRights.Read | FileSystemRights.Write, FileShare.Read, bufferSize: 4096, FileOptions.None, security);
    }

    /// <summary>
    /// Returns false if the target exists and may not be overwritten. File.Move would not do: it cannot replace a file that is being read,
    /// and two processes that have both opened the source can both rename it.
    /// </summary>
    public static bool Rename(string source, string target, bool overwrite)
    {
        using var file = Open(Extended(source), DeleteAccess, FileShare.ReadWrite, 0, FileMode.Open, OpenLinksThemselves, 0);
        if (file.IsInvalid)
            throw Failure(source);

        // Only NTFS and ReFS, since Windows 10, can replace a file that is open.
        if (overwrite && TryRename(RenameInfoEx, ReplaceIfExists | EvenIfOpen))
            return true;

        if (TryRename(RenameInfo, overwrite ? ReplaceIfExists : 0))
            return true;

        return !overwrite && Marshal.GetHRForLastWin32Error() == AlreadyExists ? false : throw Failure(target);

        bool TryRename(int kind, int flags)
        {
            // FILE_RENAME_INFO has the flags, the handle of a folder, the name's length and the name.
            var name = MemoryMarshal.AsBytes(Extended(target).AsSpan());
            var info = new byte[(2 * nint.Size) + sizeof(int) + name.Length + sizeof(int)];
            MemoryMarshal.Write(info, flags);
            MemoryMarshal.Write(info.AsSpan(2 * nint.Size), name.Length);
            name.CopyTo(info.AsSpan((2 * nint.Size) + sizeof(int)));
            return SetInformation(file, kind, info, info.Length);
        }
    }

    public static void Link(string existing, string created)
    {
        if (!CreateHardLink(Extended(created), Extended(existing), 0))
            throw Failure(created);
    }

    /// <summary>Does nothing where folders cannot be flushed, as on network drives, or without the permission to write one.</summary>
    public static void FlushFolder(string folder)
    {
        using var handle = Open(Extended(folder), WriteAccess, FileShare.ReadWrite | FileShare.Delete, 0, FileMode.Open, OpenFolders, 0);
        if (!handle.IsInvalid)
            _ = FlushBuffers(handle);
        else if (Marshal.GetHRForLastWin32Error() is FileNotFound or PathNotFound)
            throw new DirectoryNotFoundException($"The folder {folder} cannot be flushed, because it does not exist.");
    }

    /// <summary>In this form, a path may have more than 260 characters.</summary>
    private static string Extended(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        var full => $@"\\?\{full}",
    };

    private static IOException Failure(string path)
    {
        var (error, message) = (Marshal.GetHRForLastWin32Error(), $"{path}: {Marshal.GetLastPInvokeErrorMessage()}");
        return error switch
        {
            FileNotFound => new FileNotFoundException(message, path),
            PathNotFound => new DirectoryNotFoundException(message),
            _ => new IOException(message, error),
        };
    }

    [DllImport("kernel32", EntryPoint = "CreateFileW", SetLastError = true, CharSet = CharSet.Unicode)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern SafeFileHandle Open(
        string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    [DllImport("kernel32", EntryPoint = "SetFileInformationByHandle", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool SetInformation(SafeFileHandle file, int kind, byte[] info, int length);

    [DllImport("kernel32", EntryPoint = "CreateHardLinkW", SetLastError = true, CharSet = CharSet.Unicode)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool CreateHardLink(string created, string existing, nint security);

    [DllImport("kernel32", EntryPoint = "FlushFileBuffers")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool FlushBuffers(SafeFileHandle file);
}
