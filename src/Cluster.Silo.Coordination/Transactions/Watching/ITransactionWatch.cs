using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Watching;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Transactions.Watching;

/// <summary>A per-silo service that reports the silo's view of transactions.</summary>
[Alias("Cluster.Silo.Transactions.ITransactionWatch")]
internal interface ITransactionWatch : IGrainService
{
    [Alias("Find")]
    Task<AttemptMark[]> FindAsync(TransactionFilter filter);

    [Alias("Describe")]
    Task<TransactionStatus[]> DescribeAsync(string[] names);

    [Alias("Count")]
    Task<TransactionStatistics> CountAsync();

    /// <summary>Lists this silo's lock waits of at least the given duration.</summary>
    [Alias("Waits"), ResponseTimeout("00:00:01")]
    Task<ParticipantWaits[]> WaitsAsync(TimeSpan least);

    [Alias("Hasten")]
    Task HastenAsync(string name);

    /// <summary>Lists the undecided transactions of at least the given age at this silo's participants.</summary>
    [Alias("Promises"), ResponseTimeout("00:00:02")]
    Task<UndecidedTransaction[]> PromisesAsync(TimeSpan age);

    /// <summary>Lists the undecided transactions of at least the given age in records not last written by the given silos.</summary>
    [Alias("LeftPromises"), ResponseTimeout("00:00:02")]
    Task<UndecidedTransaction[]> LeftPromisesAsync(TimeSpan age, int[] silos);

    /// <summary>Delivers notices from another silo's participants. Delivery is best effort.</summary>
    [Alias("Tell"), OneWay]
    Task NotifyAsync(ParticipantCall[] calls);

    /// <summary>Delivers participants' responses to a silo that is stopping. Orleans no longer finds its observers.</summary>
    [Alias("Answer"), OneWay]
    Task ReceiveAsync(ParticipantAnswer[] answers);
}
