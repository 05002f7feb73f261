namespace Cluster.Benchmarks.Locks;

/// <summary>One run of one contender: the number of acquisitions per caller, and their latencies.</summary>
internal sealed record LockRun(double Seconds, IReadOnlyList<int> Counts, long[] SortedTicks)
{
    /// <summary>
    /// The client's and servers' processor time per lock in microseconds, or null if the servers' time is unknown. On a busy machine, it is
    /// more reliable than throughput.
    /// </summary>
    public double? ProcessorMicroseconds { get; init; }

    public double PerSecond => Counts.Sum() / Seconds;

    /// <summary>
    /// Jain's fairness index: 1 if all callers got equal shares, 1/n if one got everything. See R. Jain, D. Chiu and W. Hawe, "A
    /// Quantitative Measure of Fairness and Discrimination for Resource Allocation in Shared Computer Systems" (DEC TR-301, 1984).
    /// </summary>
    public double Jain => Math.Pow(Counts.Sum(c => (double)c), 2) / (Counts.Count * Counts.Sum(c => (double)c * c));

    /// <summary>A quantile of the acquisition latency, in microseconds.</summary>
    public double Microseconds(double quantile) =>
        SortedTicks.Length == 0
            ? 0
            : SortedTicks[(int)Math.Min(SortedTicks.Length - 1, quantile * SortedTicks.Length)] * 1e6
                / System.Diagnostics.Stopwatch.Frequency;
}
