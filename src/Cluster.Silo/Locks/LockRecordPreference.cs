using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Metadata;

namespace Cluster.Silo.Locks;

/// <summary>Says in the silo's manifest whether it wants the records of lock shards in registers. Earlier releases say nothing.</summary>
internal sealed class LockRecordPreference(IServiceProvider services) : IGrainPropertiesProvider
{
    public const string Property = "cluster-records-in-registers";

    public bool HasRegisters => services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(RegisterDispatcher));

    /// <summary>
    /// With fewer than three replicas, the crash of one silo would stop locks. So would a restart of all silos whose names Orleans drew:
    /// none finds its registers again.
    /// </summary>
    public bool WantsRegisters => HasRegisters
        && services.GetRequiredService<IOptions<ClusterLocksOptions>>().Value.KeepInRegisters
        && services.GetRequiredService<IOptions<ClusterRegistersOptions>>().Value.Replicas >= 3
        && !RegisterMaster.IsDrawn().IsMatch(services.GetRequiredService<ILocalSiloDetails>().Name);

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(LockShardGrain) && WantsRegisters)
            properties[Property] = "true";
    }
}
