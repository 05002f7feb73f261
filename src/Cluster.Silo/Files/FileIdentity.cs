using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>
/// The identity of a file behind its names. On Linux it is the device and the number of the inode, which links of both kinds share;
/// elsewhere the path with all symbolic links resolved.
/// </summary>
internal readonly record struct FileIdentity(ulong Device, ulong Inode, string? Path)
{
    /// <summary>The identity of an existing file.</summary>
    /// <exception cref="InputException">It is a pipe, a socket or a device. To open one may wait for ever.</exception>
    public static FileIdentity Of(string path)
    {
        if (FileStatus.Of(path) is not { } status)
        {
            return new FileIdentity(0, 0, RealPath.Of(path));
        }

        return status.IsRegular
            ? new FileIdentity(status.Device, status.Inode, null)
            : throw new InputException($"The input {path} is a pipe, a socket or a device. Save the text to a file, and name that.");
    }
}
