using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Silo;

/// <summary>For methods such as <c>AddClusterLocks</c>, which a program may call several times and in any order.</summary>
internal static class SiloFeatures
{
    /// <summary>Registers a feature's options. Returns false if an earlier call has added <typeparamref name="TService"/>.</summary>
    public static bool BeginFeature<TOptions, TService>(this ISiloBuilder builder, string section, Action<TOptions>? configure)
        where TOptions : class
    {
        var services = builder.Services;
        if (configure is not null)
            services.Configure(configure);
        if (services.Any(service => service.ServiceType == typeof(TService)))
            return false;

        services.AddSection<TOptions>(builder.Configuration, section);
        services.TryAddSingleton(TimeProvider.System);
        return true;
    }
}
