namespace Cluster.Files;

/// <summary>A file or a folder in a store.</summary>
/// <param name="Path">The full path, such as <c>store://main/raw/sales.csv</c>. A folder's path ends with a slash.</param>
/// <param name="Length">The size in bytes; 0 for a folder.</param>
/// <param name="Modified">When the file was last written; null for a folder.</param>
/// <param name="Version">An opaque value that changes when the content changes; null for a folder.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Files.FileEntry")]
public sealed record FileEntry(
    [property: Id(0)] string Path,
    [property: Id(1)] long Length,
    [property: Id(2)] DateTimeOffset? Modified,
    [property: Id(3)] string? Version)
{
    /// <summary>Gets whether this is a folder.</summary>
    public bool IsFolder => Path.EndsWith('/');

    /// <summary>Gets a tag of the file's version, for <see cref="ClusterFiles.IfMatch"/>.</summary>
    public string ETag => ETags.Of(Version);

    /// <summary>Gets the last segment of the path, without slashes.</summary>
    public string Name => Path.TrimEnd('/').Split('/')[^1];
}

/// <summary>A store that the silos are configured with. Its address and credentials stay on the silos.</summary>
/// <param name="Name">The name in its paths: <c>main</c> in <c>store://main/sales.csv</c>.</param>
/// <param name="IsReadOnly">Whether the silos refuse to write to it.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Files.StoreInfo")]
public sealed record StoreInfo([property: Id(0)] string Name, [property: Id(1)] bool IsReadOnly)
{
    /// <summary>Gets the path of its top folder, such as <c>store://main/</c>.</summary>
    public string Path => $"store://{Name}/";
}
