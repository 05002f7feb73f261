using Cluster;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Silo;
using Cluster.Silo.Health;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Watching;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Hosting;

/// <summary>Extension methods that add register replicas to a silo.</summary>
public static class ClusterRegistersSiloBuilderExtensions
{
    /// <summary>
    /// Adds register replicas and proposers, configured from the <c>Cluster:Registers</c> section. Replica placement is stored in the grain
    /// storage named <c>Default</c>. <c>AddCluster</c> already calls this method; call it yourself to set options in code.
    /// </summary>
    public static ISiloBuilder AddClusterRegisters(this ISiloBuilder builder, Action<ClusterRegistersOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterRegistersOptions, ReplicaStorage>(ClusterRegistersOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        services.AddOptions<ClusterRegistersOptions>().PostConfigure<IOptions<ClusterOptions>>((registers, cluster) =>
        {
            if (registers.Folder is null && SiloFolders.ConfiguredDataFolder(builder.Configuration) is null)
                registers.Folder = TestClusterFolders.Find(services, builder.Configuration, cluster.Value);
        });
        services.AddSingleton(provider =>
            new SiloFolders(provider.GetRequiredService<IOptions<ClusterRegistersOptions>>().Value.Folder, builder.Configuration));
        services.AddClusterRegisters(builder.Configuration);
        services.TryAddSingleton<Links>();
        services.AddLifecycleParticipant<ReplicaStorage>();
        services.AddLifecycleParticipant<RegisterHandOver>();
        services.AddSingleton<IHandOver>(provider => provider.GetRequiredService<RegisterHandOver>());
        services.AddSingleton(_ => new SiloProcessUse(IsShared: TestClusterFolders.IsTestCluster(services)));
        services.AddSingleton<DrillCuts>();
        services.AddSingleton<ReplicaHosts>();
        services.AddSingleton<ReplicaRanks>();
        services.AddSingleton<ReplicaRouter>();
        services.AddSingleton<ReplicaJoiner>();
        services.AddSingleton<RegisterHomes>();
        services.AddSingleton<RegisterMapStorage>();
        services.AddSingleton<RegisterConfigurations>();
        services.AddMetrics();
        services.AddSingleton<RegisterMetrics>();
        services.AddLifecycleParticipant<ConvergentReplicas>();
        services.AddSingleton<RegisterSpace>();
        services.AddSingleton<IDiskStatus>(provider => provider.GetRequiredService<RegisterSpace>());
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, MemoryReturn>();
        services.AddSingleton<WeakOps>();
        services.AddSingleton<ReplicaVoter>();
        services.AddLifecycleParticipant<RegisterDispatcher>();
        services.AddSingleton<ILocalRegisters>(provider => provider.GetRequiredService<RegisterDispatcher>());
        services.AddLifecycleParticipant<RegisterMaster>();
        services.AddLifecycleParticipant<MissedWrites>();
        services.AddLifecycleParticipant<LogMarkKeeper>();
        services.AddSingleton<RegisterMeasures>();
        services.AddSingleton<RegisterCensus>();
        services.AddSingleton<PrefixFeeds>();
        services.AddSingleton<PrefixHosts>();
        builder.AddGrainService<PrefixHost>();
        services.AddLifecycleParticipant<ReplicaServices>();
        services.AddHealthChecks().AddCheck<RegisterHealthCheck>("registers", tags: ["ready"]);
        if (ContainerDefaults.Name is not null)
        {
            services.AddLifecycleParticipant<VolumeHealthCheck>();
            services.AddHealthChecks().AddCheck<VolumeHealthCheck>("volume", tags: ["advisory"]);
        }

        return builder.AddGrainService<ReplicaHost>();
    }
}
