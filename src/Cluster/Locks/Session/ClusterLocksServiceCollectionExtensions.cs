using Cluster.Locks.Session;
using Cluster.Messaging.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Locks;

internal static class ClusterLocksServiceCollectionExtensions
{
    /// <summary>Adds the process's lock session, which begins with the first lock and ends with the host.</summary>
    public static void AddClusterLocks(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddSection<ClusterLocksClientOptions>(configuration, ClusterLocksClientOptions.SectionName);
        services.AddSingleton(provider => new LockSession(
            provider.GetRequiredService<IClusterClient>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<LockSession>>(),
            provider.GetRequiredService<IOptions<ClusterLocksClientOptions>>().Value,
            provider.GetService<Links>()));

        // Registered after the client, so that it stops before the client does.
        services.AddHostedService<LockSessionEnd>();
    }
}
