using System.Reflection;

namespace Cluster.Client;

/// <summary>Tells the assemblies of Cluster's client and silo from those of its users.</summary>
internal static class OwnAssemblies
{
    public static readonly string[] OfSilo = ["Cluster.Silo", "Cluster.Silo.Core", "Cluster.Silo.Coordination", "Cluster.Silo.Data"];

    public static bool Includes(Assembly? assembly) => assembly?.GetName().Name is { } name && (name == "Cluster" || OfSilo.Contains(name));
}
