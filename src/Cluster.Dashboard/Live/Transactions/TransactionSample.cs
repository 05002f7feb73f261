using Cluster.Registers;

namespace Cluster.Dashboard.Live;

/// <summary>Transaction statistics between two readings. Unknown rates are null.</summary>
/// <param name="At">The time of the second reading.</param>
/// <param name="CommitsPerSecond">The commit rate.</param>
/// <param name="AbortsPerSecond">The rate of aborted attempts.</param>
/// <param name="Latency">The latency of committed transactions.</param>
public sealed record TransactionSample(DateTimeOffset At, double? CommitsPerSecond, double? AbortsPerSecond, DurationHistogram Latency);
