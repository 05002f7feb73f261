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
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that connect a .NET host to a cluster.</summary>
public static class ClusterServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="ClusterClient"/> for the configured cluster. The configuration uses the keys that Aspire gives an Orleans
    /// client: <c>Orleans:ClusterId</c>, <c>Orleans:Clustering:ProviderType</c> and related keys. If no cluster is configured, the client
    /// uses the nearest <c>.cluster/client.json</c> in or above the working directory. The host connects on startup and waits up to
    /// <see cref="ClusterClientOptions.ConnectTimeout"/> for the first silo.
    /// </summary>
    /// <remarks>
    /// If the program also calls <c>UseOrleansClient</c>, before or after this method, Cluster uses that client and its clustering. Orleans
    /// options that the program sets take precedence. After <c>siloBuilder.AddCluster()</c>, this method adds no services, because the silo
    /// already has a <see cref="ClusterClient"/>.
    /// </remarks>
    /// <exception cref="ClusterException">
    /// The configuration is incomplete. The message names what is missing. If no cluster is configured or found, the host throws this
    /// exception on startup instead.
    /// </exception>
    public static IServiceCollection AddCluster(
        this IServiceCollection services, IConfiguration configuration, Action<ClusterClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);

        var options = services.AddOptions<ClusterClientOptions>();
        var isAdded = Has<ClusterClient>(services) && Has<TransactionRunner>(services);
        if (!isAdded)
            services.AddSection<ClusterClientOptions>(own => own.Read(configuration));

        if (configure is not null)
            options.Configure(configure);

        if (isAdded)
            return services;

        var cluster = new ClientClustering(services, configuration, Environment.CurrentDirectory);

        // Keep Orleans' routine logs off the console. The rule is inserted first, so that the program's own rules override it.
        services.AddOptions<LoggerFilterOptions>()
            .Configure(logging => logging.Rules.Insert(0, new LoggerFilterRule(null, "Orleans", LogLevel.Warning, null)));

        services.TryAddSingleton(TimeProvider.System);
        services.AddRedisConnections(cluster.Settings);
        cluster.AddClient(client =>
        {
            // Runs outside the retry filter, because it must know when a call finally ends without a response.
            client.AddOutgoingGrainCallFilter<TransactionOutgoingFilter>();

            // Filters that the host adds later run inside this one, and see each attempt.
            client.AddOutgoingGrainCallFilter<FailoverFilter>();
            client.AddActivityPropagation();
            SecretCheck.AddToClient(client);
            AddProtocolCheck(client.Services);
            MessageLimit.AddToClient(client.Services);
            AddOrleansDefaults(services);
            if (client.Services.AddTls(cluster.Settings, isSilo: false))
            {
                client.Services.AddOptions<ClientConnectionOptions>()
                    .Configure<TlsConnections>((connections, tls) => connections.ConfigureConnection(tls.Open));
                client.AddOutgoingGrainCallFilter<TicketFilter>();
            }

            client.Services.AddSingleton(provider => new GrainInterfaceTypeToGrainTypeResolver(
                new LastKnownGrainTypes(provider.GetRequiredService<IClusterManifestProvider>())));
            client.Services.AddSingleton<StorageOutage>();
            client.Services.AddSingleton<GatewayConnections>();
            client.Services.AddSingleton<IClusterConnectionStatusObserver>(provider => provider.GetRequiredService<GatewayConnections>());
        });
        services.AddSingleton(provider => new Links(
            provider.GetRequiredService<Serializer>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<Links>>(),
            provider.GetService<TlsConnections>())
        {
            IsEnabled = provider.GetRequiredService<IOptions<ClusterClientOptions>>().Value.Links,
        });
        services.AddClusterLocks(configuration);
        services.AddClusterRegisters(configuration);
        services.AddClusterTransactions();

        // Registered after the Orleans client, so that it stops first.
        services.AddHostedService<CoordinatorWatchEnd>();
        services.AddSingleton(provider => new ClusterClient(
            provider.GetRequiredService<IClusterClient>(),
            provider.GetRequiredService<LockSession>(),
            provider.GetRequiredService<ClusterRegisters>(),
            provider.GetRequiredService<TransactionRunner>()));
        return services;
    }

    private static bool Has<TService>(IServiceCollection services) => services.Any(service => service.ServiceType == typeof(TService));

    private static void AddProtocolCheck(IServiceCollection services)
    {
        ProtocolCheck.AddTo(services, "client");
        services.AddSingleton<IOutgoingGrainCallFilter>(provider => provider.GetRequiredService<ProtocolCheck>());
        services.AddOptions<ClientConnectionOptions>()
            .PostConfigure<ProtocolCheck>((connections, check) => connections.ConfigureConnection(check.Enforce));
    }

    private static void AddOrleansDefaults(IServiceCollection services)
    {
        services.AddDefaults<ClientMessagingOptions, IOptions<ClusterClientOptions>>((messaging, own) =>
        {
            if (own.Value.HasCallTimeout)
                messaging.ResponseTimeout = own.Value.CallTimeout;
        });
        services.AddDefaults<GatewayOptions, IOptions<ClusterClientOptions>>(
            (gateways, own) => gateways.GatewayListRefreshPeriod = own.Value.GatewayRefreshPeriod);

        // A starting client fetches the grain types from one gateway. If that gateway has just died, the client waits for this interval
        // (capped at 5 s; Orleans' default is a minute) before it tries another.
        services.AddDefaults<TypeManagementOptions, IOptions<ClusterClientOptions>>(
            (types, own) => types.TypeMapRefreshInterval = own.Value.GatewayRefreshPeriod);
        services.AddDefaults<ConnectionOptions, IServiceProvider>((connections, _) =>
        {
            // If a gateway does not accept the connection within a second, try another.
            connections.OpenConnectionTimeout = TimeSpan.FromSeconds(1);
            connections.ConnectionRetryDelay = TimeSpan.FromMilliseconds(250);
        });

        // Replace only Orleans' default filter, not one that the program registered.
        var retries = services.Last(service => service.ServiceType == typeof(IClientConnectionRetryFilter));
        if (retries.ImplementationType?.Assembly == typeof(IClientConnectionRetryFilter).Assembly)
            services.Replace(ServiceDescriptor.Singleton<IClientConnectionRetryFilter, ConnectWithinTimeout>());
    }
}
