using Cluster.Transactions;

namespace Cluster.Dashboard.Live;

/// <summary>Reads the statistics of transactions.</summary>
internal sealed class TransactionWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<TransactionWatch> logger)
    : PollingWatch<TransactionStatistics>(cluster, live.Transactions, History.Capacity, time, logger)
{
    protected override async Task<TransactionStatistics> ReadAsync(ClusterClient client, CancellationToken cancellationToken) =>
        await client.Transactions.StatisticsAsync(cancellationToken);

    protected override void Record(DateTimeOffset now, TransactionStatistics reading) => live.TransactionHistory.Add(now, reading);

    protected override void Suspend() => live.TransactionHistory.Restart();
}
