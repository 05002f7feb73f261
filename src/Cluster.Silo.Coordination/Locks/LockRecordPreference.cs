using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Metadata;

namespace Cluster.Silo.Locks;

/// <summary>Publishes in the silo's manifest that it wants shard records in registers.</summary>
internal sealed class LockRecordPreference(IServiceProvider services) : IGrainPropertiesProvider
{
    public const string Property = "cluster-records-in-registers";

    public bool HasRegisters => services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(RegisterDispatcher));

    /// <summary>
    /// With fewer than three replicas, one silo's crash would make locks unavailable. So would a restart of all silos if Orleans generated
    /// their names, because none would find its registers again.
    /// </summary>
    public bool WantsRegisters => HasRegisters
        && services.GetRequiredService<IOptions<ClusterLocksOptions>>().Value.KeepInRegisters
        && services.GetRequiredService<IOptions<ClusterRegistersOptions>>().Value.Replicas >= 3
        && !RegisterMaster.GeneratedSiloName().IsMatch(services.GetRequiredService<ILocalSiloDetails>().Name);

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(LockShardGrain) && WantsRegisters)
            properties[Property] = "true";
    }
}
