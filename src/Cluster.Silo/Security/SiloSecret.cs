using Cluster.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Silo.Security;

/// <summary>Requires the cluster's secret on all of a silo's connections, and generates it before clients can find the silo.</summary>
internal sealed class SiloSecret(ClusterSecret secret) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>Call it before adding the middleware that reads Orleans' preamble.</summary>
    public static void AddTo(ISiloBuilder builder)
    {
        SecretCheck.AddTo(
            builder.Services,
            builder.Configuration,
            provider => OpenPortValidator.FindOpenAddress(provider.GetRequiredService<IOptions<EndpointOptions>>().Value) is null);
        builder.Services.AddLifecycleParticipant<SiloSecret>();
        builder.Services.AddOptions<SiloConnectionOptions>().PostConfigure<SecretCheck>((connections, check) =>
        {
            connections.ConfigureSiloInboundConnection(check.Accept);
            connections.ConfigureGatewayInboundConnection(check.Accept);
            connections.ConfigureSiloOutboundConnection(check.Open);
        });
    }

    // The database's folder exists by this stage. The account's secret may never be needed, and a client can also generate it.
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(SiloSecret),
        ServiceLifecycleStage.AfterRuntimeGrainServices,
        _ => Task.FromResult(secret.IsOfAccount ? null : secret.Find()));
}
