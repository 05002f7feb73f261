using Cluster;
using Cluster.Client;
using Cluster.Locks;
using Cluster.Locks.Session;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Security;
using Cluster.Storage;
using Cluster.Transactions;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Makes a .NET host a client of a cluster.</summary>
public static class ClusterServiceCollectionExtensions
{
    /// <summary>
    /// Adds <see cref="ClusterClient"/>, a client of the cluster that the configuration names (the keys that Aspire gives an Orleans client:
    /// <c>Orleans:ClusterId</c>, <c>Orleans:Clustering:ProviderType</c> ...), or, when it names none,
    /// of the local cluster whose <c>.cluster/client.json</c> is nearest above the working directory.
    /// The host connects as it starts and waits up to <see cref="ClusterClientOptions.ConnectTimeout"/> for a first silo.
    /// </summary>
    /// <exception cref="ClusterException">No cluster is configured and none was found, or what is configured is incomplete; the message says what is missing.</exception>
    public static IServiceCollection AddCluster(
        this IServiceCollection services, IConfiguration configuration, Action<ClusterClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);

        var cluster = ClusterConfiguration.Resolve(configuration, Environment.CurrentDirectory);

        var options = services.AddOptions<ClusterClientOptions>()
            .Bind(configuration.GetSection(ClusterClientOptions.SectionName))
            .ValidateAnnotationsOnStart();
        if (configure is not null)
        {
            options.Configure(configure);
        }

        // A program's console is for what the program says. The first rule: one of the program's own for the same category wins.
        services.AddOptions<LoggerFilterOptions>().Configure(logging => logging.Rules.Insert(0, new LoggerFilterRule(null, "Orleans", LogLevel.Warning, null)));

        services.TryAddSingleton(TimeProvider.System);
        services.AddRedisConnections(cluster.Settings);
        services.AddOrleansClient(cluster.Settings, client =>
        {
            // Outside of what repeats calls: it has to know when a call ends without an answer.
            client.AddOutgoingGrainCallFilter<TransactionOutgoingFilter>();

            // The first of the other filters: what a host adds later sees each attempt.
            client.AddOutgoingGrainCallFilter<FailoverFilter>();
            client.AddActivityPropagation();
            MessageLimit.AddToClient(client.Services);
            client.Services.AddOptions<ClientMessagingOptions>()
                .Configure<IOptions<ClusterClientOptions>>((messaging, own) => messaging.ResponseTimeout = own.Value.CallTimeout);
            client.Services.AddOptions<GatewayOptions>()
                .Configure<IOptions<ClusterClientOptions>>((gateways, own) => gateways.GatewayListRefreshPeriod = own.Value.GatewayRefreshPeriod);

            // A client that starts asks one gateway of the list for the grain types, and when that one has just died waits for this long (up to
            // 5 s of Orleans' default of a minute) before it asks another.
            client.Services.AddOptions<TypeManagementOptions>()
                .Configure<IOptions<ClusterClientOptions>>((types, own) => types.TypeMapRefreshInterval = own.Value.GatewayRefreshPeriod);
            client.Services.Configure<ConnectionOptions>(connections =>
            {
                // A gateway that does not accept within a second is not the one to wait for while others live.
                connections.OpenConnectionTimeout = TimeSpan.FromSeconds(1);
                connections.ConnectionRetryDelay = TimeSpan.FromMilliseconds(250);
            });
            if (client.Services.AddTls(cluster.Settings, isSilo: false))
            {
                client.Services.AddOptions<ClientConnectionOptions>().Configure<TlsConnections>((connections, tls) => connections.ConfigureConnection(tls.Open));
                client.AddOutgoingGrainCallFilter<TicketFilter>();
            }

            client.Services.AddSingleton(cluster);
            client.Services.AddSingleton<GatewayConnections>();
            client.Services.AddSingleton<IClusterConnectionStatusObserver>(provider => provider.GetRequiredService<GatewayConnections>());
            client.Services.Replace(ServiceDescriptor.Singleton<IClientConnectionRetryFilter, ConnectWithinTimeout>());
        });
        services.AddSingleton(provider => new Links(
            provider.GetRequiredService<Serializer>(), provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<Links>>(), provider.GetService<TlsConnections>())
        {
            IsEnabled = provider.GetRequiredService<IOptions<ClusterClientOptions>>().Value.Links,
        });
        services.AddClusterLocks(configuration);
        services.AddClusterRegisters(configuration);
        services.AddClusterTransactions();

        // After the client itself, and so stopped before it.
        services.AddHostedService<CoordinatorWatchEnd>();
        services.AddSingleton(provider => new ClusterClient(
            provider.GetRequiredService<IClusterClient>(),
            provider.GetRequiredService<LockSession>(),
            provider.GetRequiredService<ClusterRegisters>(),
            provider.GetRequiredService<TransactionRunner>()));
        return services;
    }
}
