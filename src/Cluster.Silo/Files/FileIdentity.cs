using System.Runtime.InteropServices;
using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>
/// The identity of a file behind its names. On Linux it is the device and the number of the inode, which links of both kinds share; elsewhere the
/// path with all symbolic links resolved.
/// </summary>
internal readonly partial record struct FileIdentity(ulong Device, ulong Inode, string? Path)
{
    private const uint WantsTypeAndInode = 0x101;
    private const int CurrentFolder = -100;
    private const ushort TypeMask = 0xF000;
    private const ushort RegularFile = 0x8000;

    /// <summary>The identity of an existing file.</summary>
    /// <exception cref="InputException">It is a pipe, a socket or a device. To open one may wait for ever.</exception>
    public static FileIdentity Of(string path)
    {
        if (!OperatingSystem.IsLinux() || Status(CurrentFolder, path, 0, WantsTypeAndInode, out var status) != 0)
        {
            return new FileIdentity(0, 0, RealPath.Of(path));
        }

        return (status.Mode & TypeMask) == RegularFile
            ? new FileIdentity(((ulong)status.DeviceMajor << 32) | status.DeviceMinor, status.Inode, null)
            : throw new InputException($"The input {path} is a pipe, a socket or a device. Save the text to a file, and name that.");
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Status(int folder, string path, int flags, uint wanted, out FileStatus status);

    /// <summary><c>struct statx</c>, the same on all processors.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct FileStatus
    {
        [FieldOffset(28)]
        public ushort Mode;

        [FieldOffset(32)]
        public ulong Inode;

        [FieldOffset(136)]
        public uint DeviceMajor;

        [FieldOffset(140)]
        public uint DeviceMinor;
    }
}
