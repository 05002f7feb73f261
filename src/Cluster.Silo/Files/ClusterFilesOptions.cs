namespace Cluster.Silo;

/// <summary>
/// Options that restrict the files that jobs, pipelines, queries, streams and training runs may use on a silo. Bound from the
/// <c>Cluster:Files</c> section. The silo's own data, its certificates and <c>/proc</c> are always denied. These options do not restrict
/// user code.
/// </summary>
public sealed class ClusterFilesOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Files";

    /// <summary>
    /// Gets the folders that may be read, including their subfolders. If empty (the default), everything that the silo's account can read
    /// is allowed.
    /// </summary>
    public IList<string> Folders { get; } = [];

    /// <summary>
    /// Gets the folders in which output may be written, including their subfolders. If empty (the default), <see cref="Folders"/> applies.
    /// </summary>
    public IList<string> WritableFolders { get; } = [];

    /// <summary>The silo's SQLite files that were named in code, not in its configuration.</summary>
    internal List<string> Databases { get; } = [];
}
