using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>What SQL queries may use on a silo. Bound from the section <c>Cluster:Sql</c>.</summary>
public sealed class ClusterSqlOptions
{
    /// <summary>The configuration section of these options.</summary>
    public const string SectionName = "Cluster:Sql";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// The query worker, <c>Cluster.Query.dll</c>. By default it lies in the folder <c>query</c> beside the silo's program, where the node has it.
    /// </summary>
    public string Worker { get; set; } = Path.Combine(AppContext.BaseDirectory, "query", "Cluster.Query.dll");

    /// <summary>
    /// Whether the silo starts a query worker when it starts, and keeps one while it is idle. The first query then does not wait for a worker to start. False by default.
    /// </summary>
    public bool KeepWorker { get; set; }

    /// <summary>How many queries run at once on this silo, 1 to 64; 4 by default. Others wait.</summary>
    [Range(1, 64, ErrorMessage = OutOfRange)]
    public int Queries { get; set; } = 4;

    /// <summary>How many threads a query may use, 1 to 1,024; by default one per core.</summary>
    [Range(1, 1024, ErrorMessage = OutOfRange)]
    public int Threads { get; set; } = Environment.ProcessorCount;

    /// <summary>The memory for the data of one query, in bytes, 64 MiB to 1 TiB; by default a sixteenth of the machine's, and at least 256 MiB.</summary>
    [Range(64d * (1 << 20), 1024d * (1 << 30), ErrorMessage = OutOfRange)]
    public long MemoryBytes { get; set; } = Math.Max(256L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16);

    /// <summary>How much one query may put into the system's temporary folder when its data exceed the memory, in bytes, up to 16 TiB; 16 GiB by default.</summary>
    [Range(0d, 16d * (1L << 40), ErrorMessage = OutOfRange)]
    public long SpillBytes { get; set; } = 16L << 30;

    /// <summary>
    /// How much a query worker may put into the system's temporary folder as Parquet copies of the CSV and JSON files that it reads again and again, in bytes, up to 16 TiB; 2 GiB by default, and none with 0.
    /// </summary>
    [Range(0d, 16d * (1L << 40), ErrorMessage = OutOfRange)]
    public long CopyBytes { get; set; } = 2L << 30;

    /// <summary>How large a result may be, in bytes, 1 MiB to 1 GiB; 256 MiB by default. Silo and caller hold it in memory.</summary>
    [Range(1 << 20, 1 << 30, ErrorMessage = OutOfRange)]
    public int MaxResultBytes { get; set; } = 256 << 20;

    /// <summary>
    /// From which size on a table is divided between the silos, in bytes, up to 16 TiB. Null, the default, is 64 MiB where silos run on several machines; on a single one, which has no more processors for many silos
    /// than for one, it keeps tables whole.
    /// </summary>
    [Range(0d, 16d * (1L << 40), ErrorMessage = OutOfRange)]
    public long? SplitBytes { get; set; }

    /// <summary>How much one silo merges alone of what the parts of a query gave, in bytes. More is shared out once again. Tests make it small.</summary>
    internal long MergeBytes { get; set; } = 16 << 20;

    /// <summary>How many rows one silo merges alone, at about 160 bytes of its memory for each.</summary>
    internal long FewRows => MergeBytes / 160;

    /// <summary>How long a query may run, 1 s to 1 day; 5 minutes by default.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan TimeLimit { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Narrows <see cref="ClusterFilesOptions.Folders"/> for queries: a file has to be in both. None by default.</summary>
    public IList<string> Folders { get; } = [];
}
