using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>How a silo takes part in machine learning. Bound from the section <c>Cluster:Learning</c>.</summary>
public sealed class ClusterLearningOptions
{
    /// <summary>The configuration section of these options.</summary>
    public const string SectionName = "Cluster:Learning";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// The memory for tables that are being learned from, in bytes, 16 MiB to 1 TiB; by default an eighth of the machine's. What does not fit is read from its files again in
    /// each round.
    /// </summary>
    [Range(16d * (1 << 20), 1024d * (1 << 30), ErrorMessage = OutOfRange)]
    public long MemoryBytes { get; set; } = Math.Max(256L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>How much of a file a silo reads as one block, in bytes, 1 KiB to 1 GiB; 1 MiB by default. A table of one block is learned by one silo.</summary>
    [Range(1 << 10, 1 << 30, ErrorMessage = OutOfRange)]
    public int BlockBytes { get; set; } = 1 << 20;

    /// <summary>
    /// The size of the largest model that a training may give, in bytes, 1 MiB to 1 GiB; 1 GiB by default. The silo that drives a training
    /// needs up to ten times its model's size in memory.
    /// </summary>
    [Range(1 << 20, 1 << 30, ErrorMessage = OutOfRange)]
    public int ModelBytes { get; set; } = 1 << 30;
}
