using Cluster.Formats;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Which file it is, whatever it is called. A rename keeps the key, and a new file never has that of a deleted one: the number of an inode
/// is given again, so the time of the file's birth belongs to it. On other systems than Linux the time alone has to do.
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
