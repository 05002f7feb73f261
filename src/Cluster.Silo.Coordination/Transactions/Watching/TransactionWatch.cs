using Cluster.Silo.Transactions.Hosting;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.Silo.Transactions.Watching;

/// <remarks>This service starts with the silo, which also creates the silo's transaction metrics.</remarks>
[Reentrant]
internal sealed class TransactionWatch(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, TransactionJournal journal, ParticipantHosts hosts,
    TransactionMetrics metrics,
    IServiceProvider services)
    : GrainService(id, silo, loggers), ITransactionWatch
{
    // Resolved lazily, because these services themselves call this service on other silos.
    private readonly Lazy<UndecidedTransactions> _undecided = new(services.GetRequiredService<UndecidedTransactions>);
    private readonly Lazy<ParticipantNotices> _notices = new(services.GetRequiredService<ParticipantNotices>);

    public override Task Stop()
    {
        metrics.Dispose();
        return base.Stop();
    }

    // Runs off the grain scheduler, because it may scan a thousand attempts.
    public Task<AttemptMark[]> FindAsync(TransactionFilter filter) => Task.Run(() => journal.Find(filter));

    public Task<TransactionStatus[]> DescribeAsync(string[] names) => Task.Run(() => journal.Describe(names));

    public Task<TransactionStatistics> CountAsync() => Task.Run(() => hosts.Count(journal.Counts.Read()));

    public Task<ParticipantWaits[]> WaitsAsync(TimeSpan least) => Task.Run(() => hosts.Waits(least));

    public Task HastenAsync(string name) => Task.Run(() => hosts.ResolveNow(name));

    public Task<UndecidedTransaction[]> PromisesAsync(TimeSpan age) => Task.Run(() => _undecided.Value.Here(age));

    public Task<UndecidedTransaction[]> LeftPromisesAsync(TimeSpan age, int[] silos) =>
        Task.Run(() => _undecided.Value.ListOrphanedAsync(age, silos.ToHashSet()));

    public Task NotifyAsync(ParticipantCall[] calls) => Task.Run(() => _notices.Value.Deliver(calls));

    public Task ReceiveAsync(ParticipantAnswer[] answers) =>
        Task.Run(() => services.GetRequiredService<TransactionRunner>().Messenger.Receive(answers));
}
