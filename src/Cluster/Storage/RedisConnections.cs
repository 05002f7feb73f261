using Cluster.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StackExchange.Redis;

namespace Cluster.Storage;

/// <summary>
/// Registers the connections that Orleans' Redis providers ask for: an <see cref="IConnectionMultiplexer"/> keyed by the <c>ServiceKey</c>
/// of each section under <c>Orleans</c> whose <c>ProviderType</c> is Redis. The host's own registrations take precedence.
/// The <see cref="RedisConnection"/> without a key is that of the membership table.
/// </summary>
internal static class RedisConnections
{
    public static IServiceCollection AddRedisConnections(this IServiceCollection services, IConfiguration settings)
    {
        var orleans = settings.GetSection("Orleans");
        var sections = new[] { orleans.GetSection("Clustering"), orleans.GetSection("Reminders") }
            .Concat(orleans.GetSection("GrainStorage").GetChildren())
            .Concat(orleans.GetSection("GrainDirectory").GetChildren());
        foreach (var name in sections.Where(section => section["ProviderType"] == "Redis").Select(section => section["ServiceKey"])
            .Distinct())
        {
            if (string.IsNullOrEmpty(name) || settings.GetConnectionString(name) is not { Length: > 0 } connectionString)
                continue;

            services.TryAddKeyedSingleton(name, (provider, _) =>
                new RedisConnection(connectionString, provider.GetService<TlsCredentials>(), provider.GetRequiredService<TimeProvider>()));
            services.TryAddKeyedSingleton(name, (provider, _) => provider.GetRequiredKeyedService<RedisConnection>(name).Open());
            if (orleans["Clustering:ProviderType"] == "Redis" && orleans["Clustering:ServiceKey"] == name)
                services.TryAddSingleton(provider => provider.GetRequiredKeyedService<RedisConnection>(name));
        }

        return services;
    }
}
