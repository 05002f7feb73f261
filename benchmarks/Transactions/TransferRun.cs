using System.Diagnostics;

namespace Cluster.Benchmarks.Transactions;

/// <summary>One run of one contender.</summary>
/// <param name="PerSecond">Committed transfers per second.</param>
/// <param name="SortedTicks">The latency of each transfer, including aborted attempts.</param>
/// <param name="ProcessorMicroseconds">The processor time of this process and its descendants per transfer, or null if unknown.</param>
/// <param name="Repeated">Aborted attempts per committed transfer.</param>
internal sealed record TransferRun(double PerSecond, long[] SortedTicks, double? ProcessorMicroseconds, double Repeated)
{
    /// <summary>A quantile of the transfer latency, in milliseconds. Pass 1 for the maximum.</summary>
    public double Milliseconds(double quantile) =>
        SortedTicks.Length == 0
            ? 0
            : SortedTicks[(int)Math.Min(SortedTicks.Length - 1, quantile * SortedTicks.Length)] * 1e3 / Stopwatch.Frequency;
}
