using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cluster.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StackExchange.Redis;

namespace Cluster.Storage;

/// <summary>
/// Registers the connections that Orleans' Redis providers ask for: an <see cref="IConnectionMultiplexer"/> keyed by the <c>ServiceKey</c>
/// of each section under <c>Orleans</c> whose <c>ProviderType</c> is Redis. The host's own registrations take precedence.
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
            if (!string.IsNullOrEmpty(name) && settings.GetConnectionString(name) is { Length: > 0 } connectionString)
            {
                services.TryAddKeyedSingleton<IConnectionMultiplexer>(
                    name,
                    (provider, _) => ConnectionMultiplexer.Connect(ParseOptions(connectionString, provider.GetService<TlsCredentials>())));
            }
        }

        return services;
    }

    private static ConfigurationOptions ParseOptions(string connectionString, TlsCredentials? tls)
    {
        var options = ConfigurationOptions.Parse(connectionString);
        // The process must survive a Redis restart. It keeps serving from cached state and reconnects in the background.
        options.AbortOnConnectFail = false;
        options.ReconnectRetryPolicy = new LinearRetry(maxRetryElapsedTimeAllowedMilliseconds: 500);
        if (options.Ssl && tls is not null)
        {
            // A self-hosted Redis has a certificate from the cluster's issuer, and may request a client certificate. A managed Redis has a
            // certificate that the machine trusts.
            options.CertificateValidation += (_, certificate, chain, errors) =>
                errors == SslPolicyErrors.None
                    || (certificate is X509Certificate2 shown && errors == SslPolicyErrors.RemoteCertificateChainErrors
                        && tls.Current.IsServer(shown, chain));
            options.CertificateSelection += (_, _, _, _, _) => tls.Current.Own;
        }

        return options;
    }
}
