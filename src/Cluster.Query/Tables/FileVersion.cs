using Cluster.Formats;

namespace Cluster.Query;

/// <summary>What a file was when it was looked at. Any write changes it, also one that sets the time of the last change back.</summary>
/// <param name="File">The number of the file on its disk.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Changed">When its content or its rights changed last.</param>
/// <param name="InStore">The version of a file in a store. Its local link is new for each query, and so tells nothing.</param>
internal readonly record struct FileVersion(ulong File, long Bytes, DateTimeOffset Changed, string? InStore = null)
{
    /// <summary>
    /// Whether the next write will change it. The system notes times coarsely: a change right after another one can look like it.
    /// </summary>
    public bool IsSettled => TimeProvider.System.GetUtcNow() - Changed > TimeSpan.FromSeconds(1);

    /// <summary>The version of a file now; null when there is no such file, or the system does not tell.</summary>
    public static FileVersion? Of(string path) =>
        StoreFiles.Inputs.Files.TryGetValue(path, out var pinned) ? new FileVersion(0, pinned.Length, default, pinned.Version)
        : FileStatus.Of(path, bypassCache: true) is { IsRegular: true } file ? new FileVersion(file.Inode, file.Bytes, file.Changed)
        : null;
}
