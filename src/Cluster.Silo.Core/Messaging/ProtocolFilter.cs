using Cluster.Client;
using Cluster.Messaging.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Silo.Messaging;

/// <summary>Refuses a client's calls to Cluster's grains unless they state this silo's protocol number.</summary>
internal sealed class ProtocolFilter(ProtocolCheck protocol) : IIncomingGrainCallFilter
{
    /// <summary>Call it after adding the <see cref="Membership.IncarnationCheck"/>, and before adding the message limit.</summary>
    public static void AddTo(ISiloBuilder builder)
    {
        ProtocolCheck.AddTo(builder.Services, "silo");
        builder.AddIncomingGrainCallFilter<ProtocolFilter>();
        var options = builder.Services.AddOptions<SiloConnectionOptions>();
        options.PostConfigure<ProtocolCheck, IOptions<GrainTypeOptions>>((connections, check, grains) =>
        {
            check.AcceptsPlainClients = grains.Value.Classes.Any(IsOfApplication);
            connections.ConfigureSiloInboundConnection(check.Enforce);
            connections.ConfigureSiloOutboundConnection(check.Enforce);
            connections.ConfigureGatewayInboundConnection(check.EnforceOnClients);
        });
    }

    /// <summary>Whether the caller is a client in a process of its own, and not the hosted client of a silo.</summary>
    public static bool IsFromClient(IIncomingGrainCallContext context) =>
        context.SourceId is { } source && source.IsClient() && !source.Key.AsSpan().StartsWith("hosted-"u8);

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (!IsFromClient(context) || !OwnCalls.Includes(context.Request))
            return context.Invoke();

        var stated = RequestContext.Get(ProtocolCheck.Key) as int?;
        return stated == protocol.Number
            ? context.Invoke()
            : throw new ClusterException(protocol.Refuse($"The client that called {context.InterfaceName}", stated));
    }

    private static bool IsOfApplication(Type grain) =>
        !OwnAssemblies.Includes(grain.Assembly) && grain.Assembly.GetName().Name?.StartsWith("Orleans.", StringComparison.Ordinal) != true;
}
