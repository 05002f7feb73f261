using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Formats;

/// <summary>Asks Windows which file a path leads to. The handles have no access rights, so they block no program.</summary>
internal static partial class WindowsStatus
{
    private const uint OpenFolders = 0x0200_0000;
    private const int BasicInfo = 0;
    private const int StandardInfo = 1;
    private const int IdInfo = 18;

    public static FileStatus? Of(string path)
    {
        using var file = Open(path);
        return file.IsInvalid ? null : Of(file);
    }

    /// <summary>
    /// The creation time is left out: a new file inherits it from one that has just lost its name. NTFS does not reuse an ID soon.
    /// </summary>
    public static FileStatus? Of(SafeFileHandle file)
    {
        // FILE_ID_INFO has the volume and an ID of 128 bits. FILE_BASIC_INFO has four times and the attributes.
        Span<long> id = stackalloc long[3], basic = stackalloc long[5], sizes = stackalloc long[3];
        if (!Ask(IdInfo, id) || !Ask(BasicInfo, basic) || !Ask(StandardInfo, sizes))
            return null;

        // Some drives of cloud services number all files 0 or -1.
        var number = unchecked((ulong)id[1] ^ ((ulong)id[2] * 0x9E37_79B9_7F4A_7C15));
        var isFolder = ((FileAttributes)basic[4]).HasFlag(FileAttributes.Directory);
        return id is [_, 0, 0] or [_, -1, -1 or 0]
            ? null
            : new(!isFolder, (ulong)id[0], number, sizes[1], Born: 0, DateTime.FromFileTimeUtc(Math.Max(basic[2], basic[3])));

        bool Ask(int kind, Span<long> info) => GetInformation(file, kind, info, info.Length * sizeof(long));
    }

    /// <summary>
    /// Gives the part of a path that exists its one true spelling: in the stored case, and without short names, final dots, substituted
    /// drives or the prefix <c>\\?\</c>.
    /// </summary>
    public static string Spell(string path)
    {
        using var file = Open(path);
        var final = new char[file.IsInvalid ? 0 : GetFinalPath(file, [], 0, 0)];
        var length = final.Length == 0 ? 0 : GetFinalPath(file, final, final.Length, 0);
        if (length == 0 || length >= final.Length)
            return Path.GetDirectoryName(path) is { } parent ? Path.Join(Spell(parent), Path.GetFileName(path)) : path;

        var real = Path.TrimEndingDirectorySeparator(new string(final, 0, length)[@"\\?\".Length..]);
        return real.StartsWith(@"UNC\", StringComparison.Ordinal) ? $@"\{real["UNC".Length..]}" : real;
    }

    private static SafeFileHandle Open(string path)
    {
        var extended = Path.GetFullPath(path) switch
        {
            ['\\', '\\', '?' or '.', '\\', ..] device => device,
            ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
            var full => $@"\\?\{full}",
        };
        return CreateFile(extended, access: 0, FileShare.ReadWrite | FileShare.Delete, 0, FileMode.Open, OpenFolders, 0);
    }

    [LibraryImport("kernel32", EntryPoint = "CreateFileW", StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    [LibraryImport("kernel32", EntryPoint = "GetFileInformationByHandleEx")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetInformation(SafeFileHandle file, int kind, Span<long> info, int length);

    [LibraryImport("kernel32", EntryPoint = "GetFinalPathNameByHandleW", StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int GetFinalPath(SafeFileHandle file, Span<char> path, int length, int flags);
}
