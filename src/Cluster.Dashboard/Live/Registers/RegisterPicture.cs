using Cluster.Registers;

namespace Cluster.Dashboard.Live;

/// <summary>One reading of the cluster's registers.</summary>
/// <param name="Registers">The existing registers, sorted by name, at most a few hundred.</param>
/// <param name="Statistics">The statistics of each consistency level since the silos started.</param>
/// <param name="AllowsDrills">Whether partition drills are allowed.</param>
public sealed record RegisterPicture(IReadOnlyList<RegisterStatus> Registers, RegisterStatistics Statistics, bool AllowsDrills)
{
    /// <summary>The last partition drill, with all of its samples; null when there was none.</summary>
    internal PartitionDrill? Drill { get; init; }
}
