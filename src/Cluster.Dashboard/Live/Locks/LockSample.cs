using Cluster.Locks;

namespace Cluster.Dashboard.Live;

/// <summary>Lock usage between two readings. The rates are null in the first sample.</summary>
public sealed record LockSample(double? GrantsPerSecond, double? HandOffsPerSecond, long Waiting)
{
    internal static LockSample Between(LockStatistics now, LockStatistics? before, double seconds) =>
        new(Rate(now.Grants, before?.Grants, seconds), Rate(now.HandOffs, before?.HandOffs, seconds), now.Waiting);

    /// <summary>Returns null if the total fell, which happens when a shard moves and resets its counters.</summary>
    private static double? Rate(long now, long? before, double seconds) => now >= before ? (now - before) / seconds : null;
}
