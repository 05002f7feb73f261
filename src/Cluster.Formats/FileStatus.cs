using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Formats;

/// <summary>File metadata that .NET does not expose: Linux's <c>struct statx</c>, which has one layout on all architectures.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal readonly partial struct FileStatus
{
    private const int CurrentFolder = -100;
    private const int OfDescriptor = 0x1000;
    private const int AskServer = 0x2000;
    private const uint BasicFieldsAndBirth = 0xFFF;
    private const int TypeMask = 0xF000;
    private const int RegularFile = 0x8000;

    [FieldOffset(28)]
    private readonly ushort _mode;

    [FieldOffset(32)]
    private readonly ulong _inode;

    [FieldOffset(40)]
    private readonly long _bytes;

    [FieldOffset(80)]
    private readonly long _birthSeconds;

    [FieldOffset(88)]
    private readonly uint _birthNanoseconds;

    [FieldOffset(96)]
    private readonly long _changeSeconds;

    [FieldOffset(104)]
    private readonly uint _changeNanoseconds;

    [FieldOffset(136)]
    private readonly uint _deviceMajor;

    [FieldOffset(140)]
    private readonly uint _deviceMinor;

    /// <summary>False for a folder, pipe, socket or device.</summary>
    public bool IsRegular => (_mode & TypeMask) == RegularFile;

    public ulong Device => ((ulong)_deviceMajor << 32) | _deviceMinor;

    public ulong Inode => _inode;

    public long Bytes => _bytes;

    /// <summary>When the file was created, in nanoseconds since 1970; 0 if its file system does not know. Streams store it.</summary>
    public long Born => (_birthSeconds * 1_000_000_000) + _birthNanoseconds;

    /// <summary>When its content or its permissions last changed.</summary>
    public DateTimeOffset Changed => DateTimeOffset.FromUnixTimeSeconds(_changeSeconds).AddTicks(_changeNanoseconds / 100);

    /// <summary>The status of the file that a path leads to; null if there is none, or if the system has no <c>statx</c>.</summary>
    /// <param name="path">The path.</param>
    /// <param name="bypassCache">Whether to ask the server of a network folder.</param>
    public static FileStatus? Of(string path, bool bypassCache = false) => Ask(CurrentFolder, path, bypassCache ? AskServer : 0);

    /// <summary>The status of an open file; null if the system has no <c>statx</c>.</summary>
    public static FileStatus? Of(SafeFileHandle file) => Ask((int)file.DangerousGetHandle(), "", OfDescriptor);

    private static FileStatus? Ask(int folder, string path, int flags)
    {
        try
        {
            return OperatingSystem.IsLinux() && Statx(folder, path, flags, BasicFieldsAndBirth, out var status) == 0 ? status : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint wanted, out FileStatus status);
}
