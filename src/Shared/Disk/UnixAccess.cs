using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Cluster.Shared;

/// <summary>Changes the modes and owners of files for <see cref="Disk"/>.</summary>
[UnsupportedOSPlatform("windows")]
internal static class UnixAccess
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode Group = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    private const int CurrentFolder = -100;
    private const uint OwnerAndGroup = 0x18;
    private const uint Unchanged = uint.MaxValue;

    /// <summary>Leaves a folder that all accounts share, as /tmp is, and one that only a server's group may pass through.</summary>
    public static void MakePrivate(string path)
    {
        var mode = File.GetUnixFileMode(path);
        var isOpen = (mode & (Group | Others)) is not (UnixFileMode.None or UnixFileMode.GroupExecute);
        if (isOpen && !mode.HasFlag(UnixFileMode.StickyBit))
            File.SetUnixFileMode(path, mode & ~(Group | Others));
    }

    /// <summary>Lets a group pass through a private folder, without listing it.</summary>
    public static void LetPass(string folder, uint group)
    {
        var mode = File.GetUnixFileMode(folder);
        if ((mode & (Group | Others)) is UnixFileMode.None or UnixFileMode.GroupExecute && ChangeOwner(folder, Unchanged, group) == 0)
            File.SetUnixFileMode(folder, mode | UnixFileMode.GroupExecute);
    }

    /// <summary>The rights of a group are dropped if the file cannot get that group, because they would go to another.</summary>
    public static void Copy(string model, string path) => File.SetUnixFileMode(
        path, File.GetUnixFileMode(model) & (TryCopyOwner(model, path) ? Owner | Group | Others : Owner | Others));

    /// <summary>Returns false if the file is known to keep another group. Only root can give it another owner.</summary>
    private static bool TryCopyOwner(string model, string path)
    {
        try
        {
            // In struct statx, the sixth and seventh numbers are the owner and the group.
            var status = new uint[64];
            if (!OperatingSystem.IsLinux() || ReadStatus(CurrentFolder, model, 0, OwnerAndGroup, status) != 0)
                return true;

            return ChangeOwner(path, status[5], status[6]) == 0 || ChangeOwner(path, Unchanged, status[6]) == 0;
        }
        catch (EntryPointNotFoundException)
        {
            // Older versions of musl have no statx.
            return true;
        }
    }

    [DllImport("libc", EntryPoint = "statx", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ReadStatus(
        int folder, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint wanted, [Out] uint[] status);

    [DllImport("libc", EntryPoint = "chown", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ChangeOwner([MarshalAs(UnmanagedType.LPUTF8Str)] string path, uint owner, uint group);
}
