namespace Cluster.Registers;

/// <summary>The measurements of a pair of consistency levels, compared with a target.</summary>
/// <param name="Read">The level for reads.</param>
/// <param name="Write">The level for writes.</param>
/// <param name="Fresh">
/// The measured fraction of reads within the staleness target, or 1 if the level guarantees it. Null if there are too few measurements.
/// </param>
/// <param name="ReadLatency">
/// The read latency at the target's quantile. Null if there are too few measurements, and <see cref="TimeSpan.MaxValue"/> if too many reads
/// failed.
/// </param>
/// <param name="WriteLatency">The write latency, reported in the same way.</param>
/// <param name="IsMet">Whether the levels met the target.</param>
/// <param name="Reason">An explanation of why the levels did or did not meet the target.</param>
public sealed record ObservedLevel(
    ConsistencyKind Read, ConsistencyKind Write, double? Fresh, TimeSpan? ReadLatency, TimeSpan? WriteLatency, bool IsMet, string Reason);
