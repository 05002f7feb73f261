using Orleans.Concurrency;

namespace Cluster.Transactions.Watching;

/// <summary>Reports the status of transactions across all silos. The key is ignored.</summary>
[Alias("Cluster.Transactions.ITransactionInspector")]
internal interface ITransactionInspector : IGrainWithIntegerKey
{
    /// <summary>Lists the matching attempts, newest first.</summary>
    [Idempotent, Alias("Find"), ResponseTimeout("00:00:10")]
    Task<TransactionList> FindAsync(TransactionFilter filter, int limit);

    [Idempotent, Alias("Describe"), ResponseTimeout("00:00:10")]
    Task<TransactionStatus?> DescribeAsync(string name);

    [Idempotent, Alias("Statistics"), ResponseTimeout("00:00:10")]
    Task<TransactionStatistics> StatisticsAsync();

    /// <summary>Makes an attempt's prepared participants resolve its outcome immediately.</summary>
    [Idempotent, Alias("Hasten"), ResponseTimeout("00:00:10")]
    Task HastenAsync(string name);

    /// <summary>Receives a client's report. The message may be lost.</summary>
    [OneWay, Alias("Report")]
    Task ReportAsync(CoordinatorReport report);

    /// <summary>Receives a stopping client's final report. The client awaits the response before it disconnects.</summary>
    [Alias("LastReport"), ResponseTimeout("00:00:02")]
    Task LastReportAsync(CoordinatorReport report);
}
