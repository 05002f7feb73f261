using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Formats;

/// <summary>File metadata that .NET does not expose, on Linux and Windows.</summary>
/// <param name="IsRegular">False for a folder, pipe, socket or device.</param>
/// <param name="Device">The number of its volume.</param>
/// <param name="Inode">Its number on the volume.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Born">When the file was created, in nanoseconds since 1970; 0 if that is not known. Streams store it.</param>
/// <param name="Changed">When its content or its permissions last changed.</param>
internal readonly partial record struct FileStatus(bool IsRegular, ulong Device, ulong Inode, long Bytes, long Born, DateTimeOffset Changed)
{
    private const int CurrentFolder = -100;
    private const int OfDescriptor = 0x1000;
    private const int AskServer = 0x2000;
    private const uint BasicFieldsAndBirth = 0xFFF;
    private const int TypeMask = 0xF000;
    private const int RegularFile = 0x8000;

    /// <summary>The status of the file that a path leads to; null if there is none, or if the system does not report it.</summary>
    /// <param name="path">The path.</param>
    /// <param name="bypassCache">Whether to ask the server of a network folder.</param>
    public static FileStatus? Of(string path, bool bypassCache = false) =>
        OperatingSystem.IsWindows() ? WindowsStatus.Of(path) : Ask(CurrentFolder, path, bypassCache ? AskServer : 0);

    /// <summary>The status of an open file; null if the system does not report it.</summary>
    public static FileStatus? Of(SafeFileHandle file) =>
        OperatingSystem.IsWindows() ? WindowsStatus.Of(file) : Ask((int)file.DangerousGetHandle(), "", OfDescriptor);

    private static FileStatus? Ask(int folder, string path, int flags)
    {
        try
        {
            return OperatingSystem.IsLinux() && Statx(folder, path, flags, BasicFieldsAndBirth, out var status) == 0
                ? new(
                    (status.Mode & TypeMask) == RegularFile, ((ulong)status.DeviceMajor << 32) | status.DeviceMinor, status.Inode,
                    status.Bytes, (status.BirthSeconds * 1_000_000_000) + status.BirthNanoseconds,
                    DateTimeOffset.FromUnixTimeSeconds(status.ChangeSeconds).AddTicks(status.ChangeNanoseconds / 100))
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint wanted, out LinuxStatus status);

    /// <summary><c>struct statx</c>, which has one layout on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private readonly record struct LinuxStatus(
        [field: FieldOffset(28)] ushort Mode, [field: FieldOffset(32)] ulong Inode, [field: FieldOffset(40)] long Bytes,
        [field: FieldOffset(80)] long BirthSeconds, [field: FieldOffset(88)] uint BirthNanoseconds,
        [field: FieldOffset(96)] long ChangeSeconds, [field: FieldOffset(104)] uint ChangeNanoseconds,
        [field: FieldOffset(136)] uint DeviceMajor, [field: FieldOffset(140)] uint DeviceMinor);
}
