namespace Cluster.Dashboard.Api;

/// <summary>The cluster at a glance.</summary>
/// <param name="Status">Healthy, Degraded (serving, with problems), Unhealthy (no silo is reachable) or Unknown (not read yet).</param>
/// <param name="Problems">The current problems, one sentence each.</param>
/// <param name="ActiveSilos">The number of active silos in the membership table; 0 while none is reachable.</param>
/// <param name="RunningJobs">Jobs that have not ended.</param>
/// <param name="ReadAt">When the silos were last read (UTC), or null when they never were.</param>
internal sealed record ClusterHealth(
    string Status, IReadOnlyList<string> Problems, int ActiveSilos, int RunningJobs, DateTimeOffset? ReadAt);
