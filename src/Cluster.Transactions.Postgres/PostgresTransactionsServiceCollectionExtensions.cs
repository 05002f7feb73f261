using Cluster;
using Cluster.Transactions.Postgres;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that add recovery for a PostgreSQL database that participates in transactions.</summary>
public static class PostgresTransactionsServiceCollectionExtensions
{
    /// <summary>
    /// Adds a hosted service that completes prepared transactions whose coordinators are gone, configured from the
    /// <c>Cluster:Transactions:Postgres</c> section. For each participating database, add it to at least one long-running client or silo.
    /// Running several instances is safe. While none runs, a prepared transaction whose client was killed keeps its locks.
    /// </summary>
    /// <param name="services">The service collection, which also needs <c>AddCluster</c>.</param>
    /// <param name="configuration">The host's configuration.</param>
    /// <param name="dataSource">
    /// Returns the data source, which the service does not dispose. Its login must be the one that prepared the transactions, a member
    /// of that role, or a superuser.
    /// </param>
    public static IServiceCollection AddPostgresTransactionRecovery(
        this IServiceCollection services, IConfiguration configuration, Func<IServiceProvider, NpgsqlDataSource> dataSource)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(dataSource);
        services.AddSection<PostgresRecoveryOptions>(configuration, PostgresRecoveryOptions.SectionName);
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<IHostedService>(provider => new PostgresTransactionRecovery(
            dataSource(provider),
            provider.GetRequiredService<ClusterClient>().Registers,
            provider.GetRequiredService<IOptions<PostgresRecoveryOptions>>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<PostgresTransactionRecovery>>()));
        return services;
    }
}
