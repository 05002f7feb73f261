using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Cluster.Silo;

/// <summary>Adds what lets a majority of silos live on when the network is cut.</summary>
internal static class PeerWatchServices
{
    public static void AddPeerWatch(this IServiceCollection services)
    {
        services.AddSingleton<ISiloPing, ReplicaPing>();
        services.AddSingleton<PeerWatch>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<PeerWatch>());
        services.AddSingleton<SiloConnections>();
        services.AddOptions<SiloConnectionOptions>().Configure<SiloConnections>((connections, open) =>
        {
            connections.ConfigureSiloInboundConnection(open.Track);
            connections.ConfigureSiloOutboundConnection(open.Track);
        });
        services.AddSingleton<IncarnationCheck>();
        services.AddOptions<SiloConnectionOptions>().PostConfigure<IncarnationCheck>(
            (connections, check) => connections.ConfigureSiloOutboundConnection(check.Enforce));

        // Orleans waits a second between attempts, which would add to every heal.
        services.AddDefaults<ConnectionOptions, IServiceProvider>(
            (connections, _) => connections.ConnectionRetryDelay = TimeSpan.FromMilliseconds(250));
        GuardedMembershipTable.AddTo(services);
        services.AddSingleton<QuorumWatch>();
        services.AddSingleton<IQuorumStatus>(provider => provider.GetRequiredService<QuorumWatch>());
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<QuorumWatch>());
        services.AddHealthChecks().AddCheck<QuorumHealthCheck>("quorum", tags: ["ready"]);
    }
}
