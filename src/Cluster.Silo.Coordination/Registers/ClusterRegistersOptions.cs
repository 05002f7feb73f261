using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>
/// Options for register replication. Bound from the <c>Cluster:Registers</c> section. Use the same values on all silos, except for
/// <see cref="Folder"/>.
/// </summary>
public sealed class ClusterRegistersOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Registers";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>
    /// Gets or sets the folder for register logs. Each silo uses a subfolder with its own name. The default is <c>registers</c> under the
    /// folder named by <c>CLUSTER_DATA</c>, or next to the embedded database, or else under <c>.cluster</c> in the working directory.
    /// Orleans test clusters use a temporary folder instead of <c>.cluster</c>.
    /// </summary>
    public string? Folder { get; set; }

    /// <summary>
    /// Gets or sets the number of replicas of each register. If the cluster has fewer silos, every silo holds a replica. 1 to 9; the
    /// default is 3.
    /// </summary>
    [Range(1, 9, ErrorMessage = OutOfRange)]
    public int Replicas { get; set; } = 3;

    /// <summary>
    /// Gets or sets how long a silo may be down before another silo, if one is available, takes over its replicas. 1 s to 1 day; the
    /// default is 30 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan ReplaceAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets how long a silo tries to hand over its replicas during a graceful shutdown. 0 to 1 hour; the default is 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "01:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan HandOverTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets or sets the memory quota for this silo's registers, in bytes. Above the quota, writes that make a register larger are rejected.
    /// At least 1 MiB; the default is 40% of the memory available to the process.
    /// </summary>
    [Range(typeof(long), "1048576", "9223372036854775807", ErrorMessage = SectionName + ":{0} must be at least {1}.")]
    public long? QuotaBytes { get; set; }

    /// <summary>
    /// Gets or sets the minimum time that a deleted or expired register keeps its version before it may be removed. Keep this above the
    /// clock skew between silos. 1 s to 365 days; the default is 30 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "365.00:00:00", ErrorMessage = OutOfRange)]
    public TimeSpan RemoveAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets the comma-separated names of silos that are permanently lost, along with their registers. A cluster that has no record
    /// of which silos hold which registers creates a new one only after every silo that may hold registers has responded. It does not wait
    /// for the silos named here. The default is none.
    /// </summary>
    public string? GivenUp { get; set; }

    /// <summary>
    /// Gets or sets whether partition drills may cut this silo off from other silos. Drills affect only registers. Anyone with access to
    /// the cluster or its dashboard can start one. The default is false.
    /// </summary>
    public bool AllowDrills { get; set; }
}
