using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>Registers the services that accept pushed events.</summary>
internal static class PushedEventsSiloBuilderExtensions
{
    public static ISiloBuilder AddPushedEvents(this ISiloBuilder builder)
    {
        if (builder.Services.Any(service => service.ServiceType == typeof(EventKeeper)))
            return builder;

        builder.Services.AddSingleton<SiloCalls<IEventHost>>();
        builder.Services.AddSingleton<EventHosts>();
        builder.Services.AddLifecycleParticipant<EventKeeper>();
        return builder.AddGrainService<EventHost>();
    }
}
