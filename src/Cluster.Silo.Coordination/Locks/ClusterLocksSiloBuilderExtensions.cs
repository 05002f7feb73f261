using Cluster;
using Cluster.Locks.Session;
using Cluster.Messaging.Hosting;
using Cluster.Silo;
using Cluster.Silo.Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Metadata;
using Orleans.Runtime;

namespace Orleans.Hosting;

/// <summary>Extension methods that add locks to a silo.</summary>
public static class ClusterLocksSiloBuilderExtensions
{
    /// <summary>
    /// Adds the lock grains, configured from the <c>Cluster:Locks</c> section. They store their records in the grain storage named
    /// <c>Default</c>, and in registers if the silo has them. <c>AddCluster</c> already calls this method; call it yourself to set options
    /// in code.
    /// </summary>
    public static ISiloBuilder AddClusterLocks(this ISiloBuilder builder, Action<ClusterLocksOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterLocksOptions, LockHost>(ClusterLocksOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        services.TryAddSingleton<Links>();
        services.TryAddSingleton<BackgroundClock>();
        services.AddSingleton<LockHost>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, LocksEnd>();
        services.AddPlacementDirector<LockShardPlacement, LockShardDirector>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, LockShardBalancer>();
        services.AddSingleton<LockRecordPreference>();
        services.AddSingleton<IGrainPropertiesProvider>(provider => provider.GetRequiredService<LockRecordPreference>());
        services.AddLifecycleParticipant<LockRecordKeeper>();

        // The silo's own session, for grains that acquire locks or watch liveness locks.
        services.TryAddSingleton(
            provider => LockSession.WithDefaults(provider.GetRequiredService<IGrainFactory>(), provider.GetRequiredService<Links>()));
        services.AddSingleton<LifeWatch>();
        return builder;
    }
}
