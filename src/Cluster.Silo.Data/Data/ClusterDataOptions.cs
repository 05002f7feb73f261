using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>Options for data jobs on a silo. Bound from the <c>Cluster:Data</c> section.</summary>
public sealed class ClusterDataOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Data";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";
    private long? _tableBytes;

    /// <summary>
    /// Gets or sets how many map, merge and write steps run concurrently on this silo. 1 to 1,024; the default is one per core.
    /// </summary>
    [Range(1, 1024, ErrorMessage = OutOfRange)]
    public int Workers { get; set; } = Environment.ProcessorCount;

    /// <summary>
    /// Gets or sets how many bytes of input make a job use one more silo. Lower it for small inputs that take long to process; with 1,
    /// jobs use all silos. 1 byte to 1 TiB; the default is 2 MiB.
    /// </summary>
    [Range(1d, 1024d * (1 << 30), ErrorMessage = OutOfRange)]
    public long BytesPerSilo { get; set; } = 2 << 20;

    /// <summary>
    /// Gets or sets the folder to which this silo spills data that exceeds <see cref="MemoryBytes"/>. It is local to this silo. Each
    /// process creates its own subfolder and removes it afterward. The default is <c>cluster-work</c> in the system's temporary folder.
    /// </summary>
    public string? WorkFolder { get; set; }

    /// <summary>
    /// Gets or sets the memory limit for map outputs, reduce outputs and shuffle buffers, in bytes. Data beyond the limit is spilled to
    /// disk. 16 MiB to 1 TiB; the default is an eighth of a container's memory, and at most 1 GiB.
    /// </summary>
    [Range(16d * (1 << 20), 1024d * (1 << 30), ErrorMessage = OutOfRange)]
    public long MemoryBytes { get; set; } = MemoryShares.Current.TaskOutputs;

    /// <summary>
    /// Gets or sets the memory limit for the table of one running map or reduce task, in bytes. At the limit, a map task flushes its pairs
    /// and a reduce task writes a sorted run. 1 MiB to 1 GiB; the default is an eighth of a container's memory divided by
    /// <see cref="Workers"/>, and at most 256 MiB.
    /// </summary>
    [Range(1 << 20, 1 << 30, ErrorMessage = OutOfRange)]
    public long TableBytes
    {
        get => _tableBytes ?? MemoryShares.Current.Table(Workers);
        set => _tableBytes = value;
    }

    /// <summary>
    /// Gets or sets the maximum length of an input line, in bytes. A longer line fails the job. 64 KiB to 1 GiB; the default is 256 MiB.
    /// </summary>
    [Range(64 << 10, 1 << 30, ErrorMessage = OutOfRange)]
    public int MaxLineBytes { get; set; } = 256 << 20;

    /// <summary>
    /// Gets or sets the folder from which job assemblies may be loaded, or null (the default) for none. Code in this folder runs with the
    /// silo's privileges, so give write access only to people you trust.
    /// </summary>
    public string? JobAssemblies { get; set; }

    /// <summary>
    /// Gets or sets whether this silo stores and runs assemblies that clients upload. Uploaded code runs with the silo's privileges. Null,
    /// the default, allows uploads only if the silo listens exclusively on loopback.
    /// </summary>
    public bool? AllowUploads { get; set; }

    /// <summary>
    /// Gets or sets how many jobs the cluster keeps in its history. Running jobs are never removed. 10 to 10,000; the default is 1,000.
    /// </summary>
    [Range(10, 10_000, ErrorMessage = OutOfRange)]
    public int RememberedJobs { get; set; } = 1000;

    /// <summary>The folder below which each process has its own work folder.</summary>
    internal string WorkRoot() =>
        WorkFolder is { Length: > 0 } configured ? Path.GetFullPath(configured) : Path.Combine(Path.GetTempPath(), "cluster-work");
}
