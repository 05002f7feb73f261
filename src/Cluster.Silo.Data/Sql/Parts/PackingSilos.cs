using Orleans.Metadata;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// Compatibility(0.3.0): Advertises in the silo's manifest that it supports packed rows, rewrites of files, deletion vectors and column
/// mapping. Releases before 0.4 lack the property.
/// </summary>
internal sealed class PackingSilos : IGrainPropertiesProvider
{
    private const string Property = "cluster-packed-rows-1";

    public static bool AreAll(IEnumerable<ClusterMember> silos, ClusterManifest manifest) => silos.All(silo =>
        manifest.Silos.TryGetValue(silo.SiloAddress, out var own) && own.Grains.TryGetValue(GrainType.Create("sqlquery"), out var grain)
        && grain.Properties.ContainsKey(Property));

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(SqlQueryGrain))
            properties[Property] = "true";
    }
}
