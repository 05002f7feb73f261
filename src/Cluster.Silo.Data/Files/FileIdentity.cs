using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>
/// Identifies a file regardless of its name. This is the device and inode, which hard and symbolic links share. Without a
/// <see cref="FileStatus"/>, it is the path with all symbolic links resolved.
/// </summary>
internal readonly record struct FileIdentity(ulong Device, ulong Inode, string? Path)
{
    /// <summary>The identity of an existing file.</summary>
    /// <exception cref="InputException">The path is a pipe, a socket or a device. Opening one may block forever.</exception>
    public static FileIdentity Of(string path)
    {
        if (FileStatus.Of(path) is not { } status)
            return new FileIdentity(0, 0, RealPath.Of(path));

        return status.IsRegular
            ? new FileIdentity(status.Device, status.Inode, null)
            : throw new InputException($"The input {path} is a pipe, a socket or a device. Save the text to a file, and name that.");
    }
}
