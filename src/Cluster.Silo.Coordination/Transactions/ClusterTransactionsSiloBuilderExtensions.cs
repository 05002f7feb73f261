using Cluster;
using Cluster.Silo;
using Cluster.Silo.Locks;
using Cluster.Silo.Transactions.Hosting;
using Cluster.Silo.Transactions.Outbox;
using Cluster.Silo.Transactions.Watching;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Runtime.Placement;

namespace Orleans.Hosting;

/// <summary>Extension methods that add transactions to a silo.</summary>
public static class ClusterTransactionsSiloBuilderExtensions
{
    /// <summary>
    /// Adds <see cref="ITransactionalState{T}"/> and its supporting services, configured from the <c>Cluster:Transactions</c> section.
    /// Participants store their records in registers. <c>AddCluster</c> already calls this method; call it yourself to set options in code.
    /// </summary>
    public static ISiloBuilder AddClusterTransactions(this ISiloBuilder builder, Action<ClusterTransactionsOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterTransactionsOptions, ParticipantHosts>(ClusterTransactionsOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        builder.AddClusterRegisters();
        services.AddSingleton<ParticipantHosts>();
        services.AddSingleton<ILocalParticipants>(provider => provider.GetRequiredService<ParticipantHosts>());
        services.AddSingleton(provider => new TransactionJournal(
            provider.GetRequiredService<IOptions<ClusterTransactionsOptions>>().Value.Journal,
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILocalSiloDetails>().Name));
        services.AddSingleton<TransactionMetrics>();
        builder.AddGrainService<TransactionWatch>();
        services.AddSingleton<SiloCalls<ITransactionWatch>>();
        services.AddSingleton<TransactionWaits>();
        services.AddSingleton<IWaitSource>(provider => provider.GetRequiredService<TransactionWaits>());
        services.AddClusterTransactions();
        services.AddSingleton(provider => new Lazy<TransactionRunner>(provider.GetRequiredService<TransactionRunner>));
        services.AddSingleton<ParticipantStore>();
        services.AddLifecycleParticipant<PeerSender>();
        services.AddLifecycleParticipant<ParticipantNotices>();
        services.AddSingleton<RecordOwners>();
        services.AddLifecycleParticipant<Wakeups>();
        services.AddLifecycleParticipant<PromiseWatch>();
        services.AddSingleton<UndecidedTransactions>();
        services.AddLifecycleParticipant<OutboxDelivery>();
        services.AddLifecycleParticipant<SiloDeaths>();
        services.AddSingleton<ParticipantServices>();
        services.AddSingleton<GrainParticipants>();
        services.AddSingleton<IGrainParticipants>(provider => provider.GetRequiredService<GrainParticipants>());
        services.AddLifecycleParticipant<DirectCallReceiver>();
        services.AddSingleton<IPlacementStrategyResolver, ParticipantPlacementResolver>();
        services.AddPlacementDirector<ParticipantPlacement, ParticipantDirector>();
        services.AddSingleton<SequencerServices>();
        services.AddKeyedTransient(typeof(ITransactionalState<>), KeyedService.AnyKey, typeof(TransactionalState<>));
        builder.AddGrainExtension<ITransactionParticipantExtension, TransactionParticipantExtension>();
        builder.AddOutgoingGrainCallFilter<TransactionOutgoingFilter>();
        builder.AddIncomingGrainCallFilter<TransactionIncomingFilter>();

        // The sagas' handlers also receive the messages of transactions.
        return builder.AddClusterSagas();
    }
}
