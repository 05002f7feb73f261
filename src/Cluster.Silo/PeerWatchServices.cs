using Cluster.Silo.Health;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Cluster.Silo;

/// <summary>Adds the services that let a majority of silos survive a network partition, and report what they cannot reach.</summary>
internal static class PeerWatchServices
{
    public static void AddPeerWatch(this IServiceCollection services)
    {
        services.AddSingleton<ISiloPing, ReplicaPing>();
        services.AddLifecycleParticipant<PeerWatch>();
        services.AddSingleton<SiloConnections>();
        services.AddOptions<SiloConnectionOptions>().Configure<SiloConnections>((connections, open) =>
        {
            connections.ConfigureSiloInboundConnection(open.Track);
            connections.ConfigureSiloOutboundConnection(open.Track);
        });
        services.AddSingleton<IncarnationCheck>();
        services.AddOptions<SiloConnectionOptions>().PostConfigure<IncarnationCheck>(
            (connections, check) => connections.ConfigureSiloOutboundConnection(check.Enforce));

        // Orleans' default delay of one second would slow the recovery from every partition.
        services.AddDefaults<ConnectionOptions, IServiceProvider>(
            (connections, _) => connections.ConnectionRetryDelay = TimeSpan.FromMilliseconds(250));
        GuardedMembershipTable.AddTo(services);
        services.AddLifecycleParticipant<QuorumWatch>();
        services.AddSingleton<IQuorumStatus>(provider => provider.GetRequiredService<QuorumWatch>());
        services.AddHealthChecks().AddCheck<QuorumHealthCheck>("quorum", tags: ["ready"]);
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<StorageStatus>());
    }
}
