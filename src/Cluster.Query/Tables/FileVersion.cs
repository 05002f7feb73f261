using Cluster.Formats;

namespace Cluster.Query;

/// <summary>Identifies a version of a file. Any write changes it, even one that resets the modification time.</summary>
/// <param name="File">The inode number.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Changed">When its content or permissions last changed.</param>
/// <param name="InStore">The version of a file in a store. Its local link is new for each query, and so cannot identify it.</param>
internal readonly record struct FileVersion(ulong File, long Bytes, DateTimeOffset Changed, string? InStore = null)
{
    /// <summary>
    /// Whether the next write is certain to change the version. File timestamps are coarse, so two writes close together can share one.
    /// </summary>
    public bool IsSettled => TimeProvider.System.GetUtcNow() - Changed > TimeSpan.FromSeconds(1);

    /// <summary>Returns a file's current version; null if the file is missing or the OS does not report its status.</summary>
    public static FileVersion? Of(string path) =>
        StoreFiles.Inputs.Files.TryGetValue(path, out var pinned) ? new FileVersion(0, pinned.Length, default, pinned.Version)
        : FileStatus.Of(path, bypassCache: true) is { IsRegular: true } file ? new FileVersion(file.Inode, file.Bytes, file.Changed)
        : null;
}
