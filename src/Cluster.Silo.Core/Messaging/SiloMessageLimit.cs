using Cluster.Messaging.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Cluster.Silo.Messaging;

/// <summary>Applies the <see cref="MessageLimit"/> to a silo's connections.</summary>
internal static class SiloMessageLimit
{
    public static void AddMessageLimit(this ISiloBuilder builder)
    {
        if (MessageLimit.Add<SiloMessagingOptions>(builder.Services) is not { } limit)
            return;
        builder.Services.PostConfigure<SiloConnectionOptions>(connections =>
        {
            connections.ConfigureSiloInboundConnection(limit.Enforce);
            connections.ConfigureGatewayInboundConnection(limit.Enforce);
            connections.ConfigureSiloOutboundConnection(limit.Enforce);
        });
    }
}
