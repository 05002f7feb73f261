using System.Net;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Cluster.Tests.Security;

/// <summary>Silos that would listen beyond loopback. Their settings are checked, but they never open a port.</summary>
public sealed class OpenSiloTests
{
    /// <summary>An address that is reserved for documentation.</summary>
    private static readonly IPAddress Public = IPAddress.Parse("192.0.2.1");

    [Theory]
    [InlineData("advertised")]
    [InlineData("silo")]
    [InlineData("gateway")]
    public async Task Silo_BeyondLoopbackWithoutTls_IsRefused(string endpoint)
    {
        var refused = await Assert.ThrowsAsync<ClusterException>(() => ValidateAsync(endpoint, []));

        Assert.Contains("192.0.2.1", refused.Message, StringComparison.Ordinal);
        Assert.Contains("set Cluster:Tls:Mode to Off", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cluster:Tls:Mode", "off")]
    [InlineData("Cluster:Tls:Secret", "a-secret-of-at-least-32-characters")]
    public Task Silo_BeyondLoopback_IsAcceptedWithTlsOrWithItTurnedOff(string key, string value)
    {
        Assert.SkipWhen(SkipTest.IsUnderWine && key == "Cluster:Tls:Secret", "Wine 8 cannot import a key of an elliptic curve.");
        return ValidateAsync("advertised", new() { [key] = value });
    }

    private static async Task ValidateAsync(string endpoint, Dictionary<string, string?> settings)
    {
        await using var cluster = new EmbeddedCluster();
        using var host = cluster.BuildSilo("silo-1", silo => silo.Configure<EndpointOptions>(Expose), settings);
        foreach (var validator in host.Services.GetServices<IConfigurationValidator>())
            validator.ValidateConfiguration();

        void Expose(EndpointOptions endpoints)
        {
            if (endpoint == "advertised")
                endpoints.AdvertisedIPAddress = Public;
            else if (endpoint == "silo")
                endpoints.SiloListeningEndpoint = new(Public, endpoints.SiloPort);
            else
                endpoints.GatewayListeningEndpoint = new(Public, endpoints.GatewayPort);
        }
    }
}
