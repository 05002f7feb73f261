using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Silo.Registers.Hosting;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Running;
using Orleans.Concurrency;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Receives clients' messages on the silo that they are connected to.</summary>
/// <remarks>Idle workers are kept, because Orleans would scan for them twice a second for each gateway grain of each client.</remarks>
[StatelessWorker(1, removeIdleWorkers: false), Reentrant]
[GrainType("transactiongateway")]
internal sealed class TransactionGateway(
    ILocalSiloDetails silo, TransactionRunner runner, Links links, UndecidedTransactions undecided, SiloDeaths deaths, ReplicaHosts hosts)
    : Grain, ITransactionGateway
{
    // Runs off the grain scheduler, because participant hosts are thread-safe.
    public Task<string> DeliverAsync(string route, ParticipantCall[] calls) => Task.Run(() =>
    {
        Pass.Together(calls, said => runner.Messenger.Deliver(route, said), isFree: true);
        return silo.Name;
    });

    public Task<UndecidedTransaction[]> UndecidedAsync(TimeSpan age) => Task.Run(() => undecided.OlderThanAsync(age));

    public Task<TimeSpan?> SinceDeathAsync() => Task.FromResult(deaths.SinceLast);

    public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult(links.Offer);

    public Task<LinkOffer?> FindLinkAsync(string silo) => hosts.FindUncut(silo)?.OfferLinkAsync() ?? Task.FromResult<LinkOffer?>(null);
}
