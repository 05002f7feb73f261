using Cluster.Registers;

namespace Cluster.Dashboard.Api;

/// <summary>The latency and staleness of each consistency level. Quantiles are accurate to within 42%.</summary>
/// <param name="Levels">One for each level, for reads and for writes.</param>
/// <param name="Owed">The number of registers that still have to be sent to unreachable replicas.</param>
internal sealed record RegisterFigures(IReadOnlyList<RegisterFigures.Use> Levels, int Owed)
{
    public static RegisterFigures From(RegisterStatistics statistics) => new(
        [
            .. statistics.Levels.Select(use => new Use(
                use.Level, use.IsRead, use.Latency.Count, use.Failed, Seconds(use.Latency, .5), Seconds(use.Latency, .99),
                Seconds(use.Staleness, .5), Seconds(use.Staleness, .99))),
        ],
        statistics.Owed);

    private static double? Seconds(DurationHistogram durations, double part) => durations.Quantile(part)?.TotalSeconds;

    /// <summary>Reads or writes of one level.</summary>
    /// <param name="Level">The consistency level.</param>
    /// <param name="IsRead">True for reads, false for writes.</param>
    /// <param name="Count">The number of completed operations.</param>
    /// <param name="Failed">The number of operations that failed or have an unknown outcome.</param>
    /// <param name="MedianSeconds">The median latency on the silo.</param>
    /// <param name="P99Seconds">The 99th percentile of the latency.</param>
    /// <param name="MedianStaleSeconds">The median staleness bound of reads.</param>
    /// <param name="P99StaleSeconds">The 99th percentile of the staleness bound.</param>
    internal sealed record Use(
        ConsistencyKind Level, bool IsRead, long Count, long Failed, double? MedianSeconds, double? P99Seconds, double? MedianStaleSeconds,
        double? P99StaleSeconds);
}
