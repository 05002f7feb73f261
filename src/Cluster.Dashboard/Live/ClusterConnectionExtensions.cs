using Orleans.Dashboard;

namespace Cluster.Dashboard.Live;

internal static class ClusterConnectionExtensions
{
    /// <summary>Adds the cluster client. The dashboard serves pages while it connects, so that it can show what is missing.</summary>
    public static void AddClusterConnection(this WebApplicationBuilder builder)
    {
        builder.Services.AddCluster(builder.Configuration, client => client.WaitsWithoutLimit = true);
        builder.UseOrleansClient(client => client.AddDashboard());
        builder.Services.Configure<HostOptions>(host => host.ServicesStartConcurrently = true);
        builder.Services.AddHealthChecks().AddCheck<ClusterHealthCheck>("cluster").AddCheck<SiloReportsHealthCheck>("silos");
    }
}
