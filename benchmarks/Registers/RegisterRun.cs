using System.Diagnostics;

namespace Cluster.Benchmarks.Registers;

/// <summary>One run of one contender.</summary>
/// <param name="PerSecond">Completed calls per second.</param>
/// <param name="ProcessorMicroseconds">The processor time per call, summed over all processes, or null if unavailable.</param>
/// <param name="SortedTicks">How long each call took.</param>
internal sealed record RegisterRun(double PerSecond, double? ProcessorMicroseconds, long[] SortedTicks)
{
    /// <summary>A quantile of the call latency, in microseconds.</summary>
    public double Microseconds(double quantile) =>
        SortedTicks.Length == 0
            ? 0
            : SortedTicks[(int)Math.Min(SortedTicks.Length - 1, quantile * SortedTicks.Length)] * 1e6 / Stopwatch.Frequency;
}
