using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Cluster;

/// <summary>Sets options that belong to the application, such as Orleans' own, without overriding what the application sets.</summary>
internal static class OptionDefaults
{
    /// <summary>Runs before all of the application's code and configuration for these options, whatever the order of calls.</summary>
    public static void AddDefaults<TOptions, TSource>(this IServiceCollection services, Action<TOptions, TSource> configure)
        where TOptions : class
        where TSource : notnull =>
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(
            provider => new ConfigureOptions<TOptions>(options => configure(options, provider.GetRequiredService<TSource>()))));

    /// <summary>Runs after all other configuration. Only validation follows the application's <c>PostConfigure</c>.</summary>
    public static void Complete<TOptions>(this IServiceCollection services, Action<TOptions, IServiceProvider> complete)
        where TOptions : class =>
        services.AddOptions<TOptions>().Validate<IServiceProvider>((options, provider) =>
        {
            complete(options, provider);
            return true;
        });
}
