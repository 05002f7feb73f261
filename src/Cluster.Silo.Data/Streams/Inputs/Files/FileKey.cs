using Cluster.Formats;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Identifies a file independently of its name. A rename keeps the key. Linux reuses inode numbers, so the key includes the creation time
/// to distinguish a new file from a deleted one. Without a <see cref="FileStatus"/>, as on macOS, the key is only the creation time.
/// </summary>
internal readonly record struct FileKey(ulong Inode, long Born)
{
#pragma warning disable RS0030 // The creation time is the last resort.
    /// <summary>The key of the file that a path leads to; null when there is none.</summary>
    public static FileKey? Of(string path)
    {
        if (Key(FileStatus.Of(path)) is { } key)
            return key;
        return !OperatingSystem.IsLinux() && File.Exists(path) ? new FileKey(0, File.GetCreationTimeUtc(path).Ticks) : null;
    }

    /// <summary>The key of an open file.</summary>
    public static FileKey? Of(SafeFileHandle file) => Key(FileStatus.Of(file))
        ?? (OperatingSystem.IsLinux() ? null : new FileKey(0, File.GetCreationTimeUtc(file).Ticks));
#pragma warning restore RS0030

    private static FileKey? Key(FileStatus? status) => status is { } known ? new FileKey(known.Inode, known.Born) : null;
}
