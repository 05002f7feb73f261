using System.Collections.Concurrent;
using Cluster.Shared;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Gives each of Orleans' test clusters a temporary folder for its registers, which is deleted when the process ends.</summary>
internal static class TestClusterFolders
{
    private static readonly ConcurrentDictionary<object, string> Folders = new();
    private static readonly Lazy<string> Root = new(CreateRoot);

    /// <summary>The folder of the silo's cluster; null unless that is a <c>TestCluster</c> or an <c>InProcessTestCluster</c>.</summary>
    public static string? Find(IServiceCollection services, IConfiguration configuration, ClusterOptions cluster)
    {
        if (!IsTestCluster(services))
            return null;

        // Tests may give all their clusters the same identities. Silos of one cluster also share a table object, or a first port.
        var table = services.LastOrDefault(service => service.ServiceType == typeof(IMembershipTable))?.ImplementationInstance;
        var key = table ?? (cluster.ClusterId, cluster.ServiceId, configuration["BaseSiloPort"]);
        return Folders.GetOrAdd(key, _ => Path.Combine(Root.Value, $"{Guid.NewGuid():N}"));
    }

    public static bool IsTestCluster(IServiceCollection services) =>
        services.Any(service => service.ServiceType.Assembly.GetName().Name == "Orleans.TestingHost");

    private static string CreateRoot()
    {
        var root = Directory.CreateTempSubdirectory("cluster-registers-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            try
            {
                Disk.DeleteFolder(root.FullName);
            }
            catch (IOException)
            {
                // A silo that was never stopped still writes there. That must not fail the test run.
            }
        };
        return root.FullName;
    }
}
