namespace Cluster.Dashboard.Live;

/// <summary>Lock usage between two readings. The rates are null in the first sample.</summary>
public readonly record struct LockSample(DateTimeOffset At, double? GrantsPerSecond, double? HandOffsPerSecond, long Held, long Waiting);
