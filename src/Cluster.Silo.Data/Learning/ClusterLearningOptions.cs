using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>Options for machine learning on a silo. Bound from the <c>Cluster:Learning</c> section.</summary>
public sealed class ClusterLearningOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Learning";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets the memory limit for cached training tables, in bytes. Data that does not fit is reread from its files in each round.
    /// 16 MiB to 1 TiB; the default is about an eighth of the silo's memory.
    /// </summary>
    [Range(16d * (1 << 20), 1024d * (1 << 30), ErrorMessage = OutOfRange)]
    public long MemoryBytes { get; set; } = MemoryShares.Current.Training;

    /// <summary>
    /// Gets or sets the size of the blocks in which a silo reads a file, in bytes. A table of one block is processed by one silo. 1 KiB to
    /// 1 GiB; the default is 1 MiB.
    /// </summary>
    [Range(1 << 10, 1 << 30, ErrorMessage = OutOfRange)]
    public int BlockBytes { get; set; } = 1 << 20;

    /// <summary>
    /// Gets or sets how much of a table each silo of a training gets at least, in bytes. A small table therefore uses few silos. Costly
    /// estimators and graphs scale this size by their work. 0, which uses all silos, to 1 GiB; the default is 4 MiB.
    /// </summary>
    [Range(0, 1 << 30, ErrorMessage = OutOfRange)]
    public int SplitBytes { get; set; } = 4 << 20;

    /// <summary>
    /// Gets or sets the maximum size of a trained model, in bytes. The silo that drives a training run needs up to ten times the model's
    /// size in memory. 1 MiB to 1 GiB; the default is a tenth of the silo's heap, and at most 1 GiB.
    /// </summary>
    [Range(1 << 20, 1 << 30, ErrorMessage = OutOfRange)]
    public int ModelBytes { get; set; } = (int)Math.Min(1 << 30, MemoryShares.Current.Heap / 10);
}
