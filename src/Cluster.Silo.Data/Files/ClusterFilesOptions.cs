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

    /// <summary>
    /// Gets or sets the folder of the store <c>main</c>, unless that store has a URL. A local cluster uses <c>files</c> in its data folder.
    /// </summary>
    public string? MainFolder { get; set; }

    /// <summary>Gets or sets the folder for local copies of files in stores. The default is <c>Cluster:Data:WorkFolder</c>.</summary>
    public string? CacheFolder { get; set; }

    /// <summary>
    /// Gets or sets the disk space for those copies, in bytes. The default is 20 GiB. Work that needs more at once on one silo fails.
    /// </summary>
    public long CacheBytes { get; set; } = 20L << 30;

    /// <summary>The silo's SQLite files that were named in code, not in its configuration.</summary>
    internal List<string> Databases { get; } = [];
}
