using Cluster.Locks.Session;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Transactions;

internal static class TransactionsServiceCollectionExtensions
{
    /// <summary>Adds the process's coordinators.</summary>
    public static void AddClusterTransactions(this IServiceCollection services)
    {
        services.AddSingleton(provider =>
            new CallSender(provider.GetRequiredService<IGrainReferenceRuntime>(), CreateDirectCalls(provider)));
        services.AddSingleton(provider =>
        {
            // The sender must be in place before the first call of a transaction.
            _ = provider.GetRequiredService<CallSender>();
            return new TransactionRunner(
                provider.GetRequiredService<IGrainFactory>(),
                provider.GetRequiredService<ClusterRegisters>(),
                provider.GetService<ILocalParticipants>(),
                provider.GetRequiredService<TimeProvider>(),
                provider.GetRequiredService<ILogger<TransactionRunner>>(),
                provider.GetService<LockSession>()?.Id ?? Guid.Empty,
                provider.GetService<TransactionJournal>(),
                provider.GetService<Links>());
        });
    }

    private static DirectCalls? CreateDirectCalls(IServiceProvider provider) =>
        provider.GetService<ILocalParticipants>() is null && provider.GetService<Links>() is { } links
            ? new DirectCalls(
                links,
                provider.GetRequiredService<IGrainFactory>(),
                provider.GetRequiredService<IOptions<ClientMessagingOptions>>().Value.ResponseTimeout)
            : null;
}
