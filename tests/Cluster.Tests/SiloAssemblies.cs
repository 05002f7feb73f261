using System.Reflection;
using Cluster.Client;

namespace Cluster.Tests;

internal static class SiloAssemblies
{
    public static readonly Assembly[] All = [.. OwnAssemblies.OfSilo.Select(Assembly.Load)];

    public static readonly Assembly[] WithClient = [typeof(ClusterClient).Assembly, .. All];
}
