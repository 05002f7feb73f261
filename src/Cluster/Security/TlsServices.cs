using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Security;

/// <summary>Registers <see cref="TlsConnections"/> if <c>Cluster:Tls</c> enables TLS.</summary>
internal static class TlsServices
{
    /// <summary>Returns whether TLS is enabled. Invalid settings are reported when the host starts.</summary>
    public static bool AddTls(this IServiceCollection services, IConfiguration configuration, bool isSilo)
    {
        TlsSettings? settings = null;
        ClusterException? fault = null;
        try
        {
            settings = TlsSettings.From(configuration);
        }
        catch (ClusterException e)
        {
            fault = e;
        }

        if (settings is null && fault is null)
            return false;

        services.AddSingleton(provider => new TlsCredentials(
            settings ?? throw fault!,
            isSilo,
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<TlsCredentials>>()));
        services.AddSingleton<TlsConnections>();
        DirectTransport.Use(services);
        services.AddSingleton<IConfigurationValidator, TlsValidator>();
        return true;
    }

    /// <summary>Refuses to start a program whose certificate or trusted issuers cannot be used.</summary>
    private sealed class TlsValidator(IServiceProvider services) : IConfigurationValidator
    {
        public void ValidateConfiguration() => _ = services.GetRequiredService<TlsCredentials>().Current;
    }
}
