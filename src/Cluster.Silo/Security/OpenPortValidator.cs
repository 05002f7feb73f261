using System.Net;
using Cluster.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Silo.Security;

/// <summary>Refuses to start a silo without TLS that other machines could reach, unless its configuration turns TLS off by name.</summary>
internal sealed class OpenPortValidator(IOptions<EndpointOptions> endpoints, IConfiguration configuration) : IConfigurationValidator
{
    private const string ModeKey = $"{TlsSettings.SectionName}:{nameof(TlsSettings.Mode)}";

    /// <summary>An address beyond loopback at which the silo listens, or null. Links listen at the silo port's address.</summary>
    public static IPAddress? FindOpenAddress(EndpointOptions own) => new[] { own.SiloListeningEndpoint, own.GatewayListeningEndpoint }
        .Select(listener => listener?.Address ?? own.AdvertisedIPAddress)
        .FirstOrDefault(address => address is not null && !IPAddress.IsLoopback(address));

    public void ValidateConfiguration()
    {
        if (string.IsNullOrEmpty(configuration[ModeKey]) && FindOpenAddress(endpoints.Value) is { } open)
        {
            throw new ClusterException(
                $"This silo would listen on {open} without TLS, so other machines could read and change its data. Set "
                + $"{TlsSettings.SectionName}:Secret or CertificateFile on all silos and clients (docs/operations/security.md), or set "
                + "Orleans:Endpoints:AdvertisedIPAddress to 127.0.0.1. If something else protects the network, "
                + $"set {ModeKey} to Off.");
        }
    }
}
