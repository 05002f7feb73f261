using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo;

internal static class LifecycleServices
{
    /// <summary>Adds a singleton that starts and stops with the silo.</summary>
    public static void AddLifecycleParticipant<T>(this IServiceCollection services)
        where T : class, ILifecycleParticipant<ISiloLifecycle> =>
        services.AddSingleton<T>().AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<T>());
}
