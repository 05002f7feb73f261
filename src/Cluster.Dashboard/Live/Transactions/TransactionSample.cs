using Cluster.Registers;
using Cluster.Transactions;

namespace Cluster.Dashboard.Live;

/// <summary>Transaction statistics between two readings. Unknown rates are null.</summary>
/// <param name="CommitsPerSecond">The commit rate.</param>
/// <param name="AbortsPerSecond">The rate of aborted attempts.</param>
/// <param name="Latency">The latency of committed transactions.</param>
public sealed record TransactionSample(double? CommitsPerSecond, double? AbortsPerSecond, DurationHistogram Latency)
{
    internal static TransactionSample? Between(TransactionStatistics now, TransactionStatistics? before, double seconds)
    {
        if (before is null)
            return null;

        // The totals fall when a silo leaves with its counters, so that interval's rates are unknown.
        var (commits, aborts) = (now.Committed - before.Committed, now.AllAborted - before.AllAborted);
        return commits >= 0 && aborts >= 0
            ? new(commits / seconds, aborts / seconds, now.Latency.Since(before.Latency))
            : new(null, null, DurationHistogram.Empty);
    }
}
