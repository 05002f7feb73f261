using Cluster.Messaging.Hosting;
using Cluster.Registers.Calling;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;

namespace Cluster.Registers;

internal static class RegistersServiceCollectionExtensions
{
    public static void AddClusterRegisters(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddSection<RegistersClientOptions>(configuration, RegistersClientOptions.SectionName);
        services.AddSingleton(provider => new ClusterRegisters(
            provider.GetRequiredService<IGrainFactory>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<IOptions<RegistersClientOptions>>().Value,
            provider.GetRequiredService<Serializer>(),
            provider.GetService<ILocalRegisters>,
            provider.GetService<Links>()));
    }
}
