using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>Registers the services that accept pushed events.</summary>
internal static class PushedEventsSiloBuilderExtensions
{
    public static ISiloBuilder AddPushedEvents(this ISiloBuilder builder)
    {
        if (builder.Services.Any(service => service.ServiceType == typeof(EventKeeper)))
        {
            return builder;
        }

        builder.Services.AddSingleton<EventHosts>();
        builder.Services.AddSingleton<EventKeeper>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<EventKeeper>());
        return builder.AddGrainService<EventHost>();
    }
}
