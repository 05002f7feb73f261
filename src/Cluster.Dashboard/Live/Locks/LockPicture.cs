using Cluster.Locks;

namespace Cluster.Dashboard.Live;

/// <summary>One reading of the cluster's locks.</summary>
/// <param name="Locks">The locks in use, sorted by name, at most <see cref="LockWatch.MaxListed"/>.</param>
/// <param name="Statistics">The current and cumulative counts.</param>
/// <param name="Waits">The wait-for relationships.</param>
/// <param name="Breaks">The audit trail, newest first.</param>
internal sealed record LockPicture(
    IReadOnlyList<LockStatus> Locks, LockStatistics Statistics, IReadOnlyList<LockWait> Waits, IReadOnlyList<LockBreakRecord> Breaks);
