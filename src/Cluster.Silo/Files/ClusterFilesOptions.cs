namespace Cluster.Silo;

/// <summary>
/// Which files jobs, pipelines, queries, streams and trainings may use on a silo. Bound from the section <c>Cluster:Files</c>.
/// The silo's own data, its certificates and <c>/proc</c> are closed to them whatever is set. These options do not bind users' code.
/// </summary>
public sealed class ClusterFilesOptions
{
    /// <summary>The configuration section of these options.</summary>
    public const string SectionName = "Cluster:Files";

    /// <summary>The folders that may be read, with all below them. None (the default) allows all that the account can read.</summary>
    public IList<string> Folders { get; } = [];

    /// <summary>The folders in which outputs may be written, with all below them. None (the default) means <see cref="Folders"/>.</summary>
    public IList<string> WritableFolders { get; } = [];

    /// <summary>The silo's SQLite files that were named in code, not in its configuration.</summary>
    internal List<string> Databases { get; } = [];
}
