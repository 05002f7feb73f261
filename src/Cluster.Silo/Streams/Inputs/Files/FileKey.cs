using Cluster.Formats;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Identifies a file independently of its name. A rename keeps the key. Inode numbers are reused, so the key includes the creation time to
/// distinguish a new file from a deleted one. On systems other than Linux, the key is only the creation time.
/// </summary>
internal readonly record struct FileKey(ulong Inode, long Born)
{
    /// <summary>The key of the file that a path leads to; null when there is none.</summary>
    public static FileKey? Of(string path) => OperatingSystem.IsLinux()
        ? Key(FileStatus.Of(path))
        : File.Exists(path) ? new FileKey(0, File.GetCreationTimeUtc(path).Ticks) : null;

    /// <summary>The key of an open file.</summary>
    public static FileKey? Of(SafeFileHandle file) => OperatingSystem.IsLinux()
        ? Key(FileStatus.Of(file))
        : new FileKey(0, File.GetCreationTimeUtc(file).Ticks);

    private static FileKey? Key(FileStatus? status) => status is { } known ? new FileKey(known.Inode, known.Born) : null;
}
