namespace Cluster.Dashboard.Live;

/// <summary>Reads the statistics of transactions.</summary>
internal sealed class TransactionWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<TransactionWatch> logger)
    : PollingWatch<TransactionPicture>(cluster, live.Transactions, TransactionHistory.Capacity, time, logger)
{
    protected override async Task<TransactionPicture> ReadAsync(ClusterClient client, CancellationToken cancellationToken) =>
        new(await client.Transactions.StatisticsAsync(cancellationToken));

    protected override void Record(DateTimeOffset now, TransactionPicture reading) => live.TransactionHistory.Add(now, reading.Statistics);

    protected override void Suspend() => live.TransactionHistory.Restart();
}
