using Cluster.Transactions;

namespace Cluster.Dashboard.Api;

/// <summary>Transaction statistics since the silos started.</summary>
/// <param name="Committed">Transactions that have committed.</param>
/// <param name="Aborted">Attempts that were aborted, by cause.</param>
/// <param name="Unknown">Transactions that were reported to their caller as in doubt.</param>
/// <param name="MedianSeconds">The median latency of committed transactions; null if there were none.</param>
/// <param name="SecondsAt99Percent">The 99th percentile of that latency.</param>
/// <param name="Active">The current number of participants with an active transaction.</param>
/// <param name="Waiting">The current number of participants at which a transaction is waiting for a lock.</param>
/// <param name="Prepared">The current number of prepared votes that await a decision.</param>
/// <param name="InDoubt">The prepared votes whose participant is asking the others for the outcome.</param>
internal sealed record TransactionFigures(
    long Committed,
    IReadOnlyDictionary<string, long> Aborted,
    long Unknown,
    double? MedianSeconds,
    double? SecondsAt99Percent,
    int Active,
    int Waiting,
    int Prepared,
    int InDoubt)
{
    public static TransactionFigures From(TransactionStatistics statistics) => new(
        statistics.Committed,
        statistics.Aborted.ToDictionary(cause => cause.Key.ToString(), cause => cause.Value),
        statistics.Unknown,
        statistics.Latency.Quantile(.5)?.TotalSeconds,
        statistics.Latency.Quantile(.99)?.TotalSeconds,
        statistics.Active,
        statistics.Waiting,
        statistics.Prepared,
        statistics.InDoubt);
}
