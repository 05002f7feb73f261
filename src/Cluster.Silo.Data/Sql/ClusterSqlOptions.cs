using System.ComponentModel.DataAnnotations;
using Cluster.Sql.Protocol;

namespace Cluster.Silo;

/// <summary>Options for SQL queries on a silo. Bound from the <c>Cluster:Sql</c> section.</summary>
public sealed class ClusterSqlOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Sql";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets the path of the query worker, <c>Cluster.Query.dll</c>. The default is in the <c>query</c> folder next to the silo's
    /// program, which is where <c>Cluster.Node</c> has it.
    /// </summary>
    public string Worker { get; set; } = Path.Combine(AppContext.BaseDirectory, "query", "Cluster.Query.dll");

    /// <summary>
    /// Gets or sets whether the silo starts a query worker on startup and keeps one while idle, so that the first query does not wait for a
    /// worker to start. The default is false.
    /// </summary>
    public bool KeepWorker { get; set; }

    /// <summary>
    /// Gets or sets how many queries run concurrently on this silo. Additional queries wait. 1 to 64; the default is one for each GiB of
    /// the silo's memory, from 2 to 4.
    /// </summary>
    [Range(1, 64, ErrorMessage = OutOfRange)]
    public int Queries { get; set; } = MemoryShares.Current.Queries;

    /// <summary>Gets or sets how many threads a query may use. 1 to 1,024; the default is one per core.</summary>
    [Range(1, 1024, ErrorMessage = OutOfRange)]
    public int Threads { get; set; } = Environment.ProcessorCount;

    /// <summary>
    /// Gets or sets the memory limit for one query's data, in bytes. 64 MiB to 1 TiB; the default is a quarter of the silo's memory,
    /// divided by the default of <see cref="Queries"/>.
    /// </summary>
    [Range(64d * (1 << 20), 1024d * (1 << 30), ErrorMessage = OutOfRange)]
    public long MemoryBytes { get; set; } = MemoryShares.Current.Query;

    /// <summary>
    /// Gets or sets how many bytes one query may spill to the system's temporary folder when its data exceeds the memory limit. Up to 16
    /// TiB; the default is 16 GiB.
    /// </summary>
    [Range(0d, 16d * (1L << 40), ErrorMessage = OutOfRange)]
    public long SpillBytes { get; set; } = 16L << 30;

    /// <summary>
    /// Gets or sets how many bytes a query worker may use in the system's temporary folder for Parquet copies of CSV and JSON files that it
    /// reads repeatedly. 0 disables the copies. Up to 16 TiB; the default is 2 GiB.
    /// </summary>
    [Range(0d, 16d * (1L << 40), ErrorMessage = OutOfRange)]
    public long CopyBytes { get; set; } = 2L << 30;

    /// <summary>
    /// Gets or sets the maximum size of a result, in bytes. Both the silo and the caller hold the result in memory. 1 MiB to 1 GiB; the
    /// default is an eighth of a container's memory, and at most 256 MiB.
    /// </summary>
    [Range(1 << 20, 1 << 30, ErrorMessage = OutOfRange)]
    public int MaxResultBytes { get; set; } = (int)MemoryShares.Current.Buffer;

    /// <summary>
    /// Gets or sets the size, in bytes, at which a table is split across silos. Up to 16 TiB. A query gets a silo for each quarter of it.
    /// Null, the default, means that the columns a query reads must take 16 MiB per thread, and at least 64 MiB. It also means no
    /// splitting if the silos share one machine, where more silos add no processors.
    /// </summary>
    [Range(0d, 16d * (1L << 40), ErrorMessage = OutOfRange)]
    public long? SplitBytes { get; set; }

    /// <summary>
    /// The maximum bytes of partial results that one silo merges alone. Larger results are shuffled again. Tests make it small.
    /// </summary>
    internal long MergeBytes { get; set; } = 16 << 20;

    /// <summary>How many rows one silo merges alone, at about 160 bytes of its memory for each.</summary>
    internal long FewRows => MergeBytes / 160;

    /// <summary>Up to this size, one silo merges the data files that the parts of a statement have written.</summary>
    internal long SmallOutputBytes => MergeBytes / 4;

    /// <summary>See <see cref="QueryOutput.FileBytes"/>. Tests make it small.</summary>
    internal long FileBytes { get; set; } = QueryOutput.DefaultFileBytes;

    /// <summary>Gets or sets the time limit for a query. 1 s to 1 day; the default is 5 minutes.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan TimeLimit { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets the folders that further restrict <see cref="ClusterFilesOptions.Folders"/> for queries: a file must be allowed by both lists.
    /// Empty by default, which adds no restriction.
    /// </summary>
    public IList<string> Folders { get; } = [];
}
