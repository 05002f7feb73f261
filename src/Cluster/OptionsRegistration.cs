using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Cluster;

/// <summary>Registers options that are read from configuration and validated by their annotations when the host starts.</summary>
internal static class OptionsRegistration
{
    public static OptionsBuilder<TOptions> AddSection<TOptions>(this IServiceCollection services, IConfiguration configuration, string name)
        where TOptions : class =>
        services.AddSection<TOptions>(options => configuration.GetSection(name).Bind(options));

    public static OptionsBuilder<TOptions> AddSection<TOptions>(this IServiceCollection services, Action<TOptions> read)
        where TOptions : class
    {
        // Configuration is applied first, so that values set in code win in any order of calls.
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(new ConfigureOptions<TOptions>(read)));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<TOptions>, AnnotationValidator<TOptions>>());
        return services.AddOptions<TOptions>().ValidateOnStart();
    }
}
