using Cluster;
using Cluster.Client;
using Cluster.Locks.Session;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Security;
using Cluster.Silo;
using Cluster.Silo.Backup;
using Cluster.Silo.Compute;
using Cluster.Silo.Health;
using Cluster.Silo.Membership;
using Cluster.Silo.Messaging;
using Cluster.Silo.Migrations;
using Cluster.Silo.Scaling;
using Cluster.Silo.Schedules;
using Cluster.Silo.Security;
using Cluster.Silo.Storage;
using Cluster.Silo.Streams;
using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Storage;
using Cluster.Transactions.Running;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace Orleans.Hosting;

/// <summary>Extension methods that add Cluster to a silo.</summary>
public static class ClusterSiloBuilderExtensions
{
    /// <summary>Orleans' default is 10. One prober is enough to evict, because its indirect probe carries a second vote.</summary>
    private const int ProbedSilos = 3;

    private const string NoClustering =
        "This silo is in no cluster and has no storage. For silos of this machine add one line: "
        + "siloBuilder.AddCluster().UseSqlite(\"data\"), with a folder for the data. "
        + "To join a cluster that runs, start the program with its configuration: eval \"$(cluster env)\". "
        + "For silos of several machines set Orleans:Clustering and Orleans:GrainStorage:Default, as docs/hosting/silos.md describes.";

    /// <summary>Adds Cluster's grains, membership settings, storage providers and health checks to a silo that you host.</summary>
    /// <remarks>
    /// <para>
    /// Clustering, reminders and grain storage are configured from the <c>Orleans</c> section, in the format that Aspire writes. The
    /// provider types are <c>Redis</c> and <c>Sqlite</c> for clustering and reminders, and <c>PostgresDatabase</c> and <c>Sqlite</c> for
    /// grain storage.
    /// </para>
    /// <para>
    /// The silo fails to start without clustering and a grain storage named <c>Default</c>.
    /// <see cref="SqliteSiloBuilderExtensions.UseSqlite"/> configures both. Orleans options that your program sets, before or after this
    /// call, take precedence. A silo that listens beyond loopback also needs <c>Cluster:Tls</c>, or <c>Cluster:Tls:Mode</c> set to
    /// <c>Off</c>.
    /// </para>
    /// </remarks>
    public static ISiloBuilder AddCluster(this ISiloBuilder builder, Action<ClusterSiloOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);

        var services = builder.Services;
        var options = services.AddSection<ClusterSiloOptions>(own => own.Read(builder.Configuration));
        if (configure is not null)
            options.Configure(configure);

        // Orleans logs hundreds of lines at startup, and Polly throws anyway when its retries run out. These rules go first, so that the
        // application's rules for the same categories take precedence.
        services.AddOptions<LoggerFilterOptions>().Configure(logging =>
        {
            logging.Rules.Insert(0, new LoggerFilterRule(null, "Orleans", LogLevel.Warning, null));
            logging.Rules.Insert(0, new LoggerFilterRule(null, "Polly", LogLevel.Error, null));
        });
        services.TryAddSingleton(TimeProvider.System);
        OutageLog.AddTo(services);

        services.AddRedisConnections(builder.Configuration);
        var hasTls = services.AddTls(builder.Configuration, isSilo: true);
        builder.AddAccessRules(hasTls);
        if (hasTls)
        {
            services.AddOptions<SiloConnectionOptions>().Configure<TlsConnections>((connections, tls) =>
            {
                connections.ConfigureSiloInboundConnection(tls.TakeFromSilos);
                connections.ConfigureGatewayInboundConnection(tls.TakeFromClients);
                connections.ConfigureSiloOutboundConnection(tls.Open);
            });
            services.AddRefusedSilo();
        }

        SiloSecret.AddTo(builder);
        if (string.IsNullOrEmpty(builder.Configuration["UseTestClusterMembership"]))
        {
            // Orleans' TestCluster, which sets this key, adds its own clustering only if none is registered.
            services.TryAddSingleton<IMembershipTable>(_ => throw new OrleansConfigurationException(NoClustering));
        }

        services.AddSingleton<IConfigurationValidator, DefaultStorageValidator>();
        if (!hasTls)
        {
            services.AddSingleton<IConfigurationValidator>(
                provider => new OpenPortValidator(provider.GetRequiredService<IOptions<EndpointOptions>>(), builder.Configuration));
        }

        services.TryAddSingleton(provider =>
        {
            var grains = provider.GetRequiredService<IGrainFactory>();
            return new ClusterClient(
                grains,
                provider.GetRequiredService<LockSession>(),
                provider.GetRequiredService<ClusterRegisters>(),
                provider.GetRequiredService<TransactionRunner>());
        });

        services.TryAddSingleton<BackgroundClock>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IOutgoingGrainCallFilter, LoadReportFilter>());
        builder.AddActivityPropagation();
        builder.UseSiloMetadata();
        builder.AddMembership();
        builder.AddHealth();
        builder.AddLinks();
        ProtocolFilter.AddTo(builder);
        builder.AddMessageLimit();
        services.AddLifecycleParticipant<FormatUpgrade>();
        builder.AddClusterData();
        builder.AddClusterLearning();
        builder.AddClusterLocks();
        builder.AddClusterRegisters();
        builder.AddClusterTransactions();
        builder.AddClusterSagas();
        builder.AddClusterSql();
        builder.AddPushedEvents();
        builder.AddStreams();
        WorkerSetup.AddTo(builder);
        builder.AddBackups();
        SchedulerWatch.AddTo(services);
        builder.AddGrainService<SiloLoads>();
        services.AddSingleton<SiloCalls<ISiloLoads>>();
        return builder;
    }

    private static void AddMembership(this ISiloBuilder builder)
    {
        builder.Services.AddDefaults<ClusterMembershipOptions, IOptions<ClusterSiloOptions>>((membership, own) =>
        {
            membership.ProbeTimeout = own.Value.ProbeTimeout;
            membership.NumMissedProbesLimit = own.Value.MissedProbes;
            membership.NumVotesForDeathDeclaration = own.Value.Votes;
            membership.NumProbedSilos = ProbedSilos;

            // Gossip spreads changes immediately. The periodic refresh covers lost gossip.
            membership.TableRefreshTimeout = TimeSpan.FromSeconds(10);

            // After all silos crash together, restarted silos wait until the dead ones have missed three of these heartbeats.
            membership.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(10);
        });
        builder.Services.Complete<ClusterMembershipOptions>((membership, provider) =>
        {
            BoundProbes(membership, provider.GetRequiredService<IOptions<ClusterSiloOptions>>().Value.ProbeTimeout);

            // Orleans refuses to start with more votes than probers.
            membership.NumProbedSilos = Math.Max(membership.NumProbedSilos, membership.NumVotesForDeathDeclaration);
        });
        builder.Services.AddDefaults<SiloMessagingOptions, IOptions<ClusterSiloOptions>>((messaging, own) =>
        {
            // After a broken connection, Orleans holds all responses to that client for up to twice this time, also those to calls that
            // came through another silo. That must end well within the deadline of a call.
            messaging.ClientDropTimeout = TimeSpan.FromSeconds(2);
            if (own.Value.HasCallTimeout)
                messaging.ResponseTimeout = own.Value.CallTimeout;
        });
        builder.Services.AddSingleton<IOutgoingGrainCallFilter>(provider => new OwnCalls(
            provider.GetRequiredService<IOptions<ClusterSiloOptions>>().Value.CallTimeout,
            provider.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout));
        if (LocalIdentity.IsNeeded(builder.Configuration))
            builder.AddLocalIdentity();

        builder.Services.AddOptions<SiloOptions>().Configure<IServiceProvider>(
            (silo, services) => silo.SiloName ??= ServiceInstance.Name(builder.Configuration) ?? services.GetService<LocalIdentity>()?.Name
                ?? ContainerDefaults.Name!);

        builder.Services.AddSingleton<SiloWatch>();
        builder.Services.AddHostedService(provider => provider.GetRequiredService<SiloWatch>());
        builder.Services.AddPeerWatch();
        builder.Services.AddSingleton<ProcessorUse>();
        builder.AddGrainService<SiloFigures>();
        builder.Services.AddSingleton<SiloCalls<ISiloFigures>>();
    }

    /// <summary>Narrows the bounds that the application left unset around our probe timeout. Orleans rejects one out of bounds.</summary>
    private static void BoundProbes(ClusterMembershipOptions membership, TimeSpan own)
    {
        if (membership.ProbeTimeout != own)
            return;

        // An unset bound follows the timeout, so changing the timeout reveals which bounds are set.
        var (min, max) = (membership.MinProbeTimeout, membership.MaxProbeTimeout);
        membership.ProbeTimeout = own * 2;
        var (hasMin, hasMax) = (membership.MinProbeTimeout == min, membership.MaxProbeTimeout == max);
        var capped = hasMax && max < own ? max : own;
        membership.ProbeTimeout = hasMin && min > own ? min : capped;
        membership.MinProbeTimeout = hasMin ? min : membership.ProbeTimeout * 2 / 3;
        membership.MaxProbeTimeout = hasMax ? max : membership.ProbeTimeout * 2;
    }

    private static void AddLinks(this ISiloBuilder builder)
    {
        builder.Services.TryAddSingleton<Links>();
        builder.Services.AddLifecycleParticipant<LinkListener>();
    }

    private static void AddHealth(this ISiloBuilder builder)
    {
        builder.Services.AddSingleton<StorageStatus>();
        builder.Services.AddSingleton<MembershipStoreWatch>();
        builder.Services.AddHostedService(provider => provider.GetRequiredService<MembershipStoreWatch>());
        builder.Services.AddHealthChecks()
            .AddCheck<SiloHealthCheck>("silo", tags: ["ready"])
            .AddCheck<StorageHealthCheck>("storage", tags: ["ready"])
            .AddCheck<MembershipStoreHealthCheck>("membership-store", tags: ["ready"]);
    }
}
