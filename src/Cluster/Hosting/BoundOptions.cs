using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Cluster.Hosting;

/// <summary>Creates the options that a host binds to its configuration, to try values before the program sees them.</summary>
internal abstract class BoundOptions
{
    /// <summary>Returns a function for each named options object. It throws if the configuration does not bind, or is not valid.</summary>
    public static List<Action> Of(IServiceCollection registered, IServiceProvider services) =>
    [
        .. registered.Select(service => service.ServiceType)
            .Where(type => type.IsConstructedGenericType && type.GetGenericTypeDefinition() == typeof(IOptionsChangeTokenSource<>))
            .Distinct()
            .Select(type => (BoundOptions)Activator.CreateInstance(typeof(OfType<>).MakeGenericType(type.GenericTypeArguments))!)
            .SelectMany(options => options.Creators(services)),
    ];

    protected abstract IEnumerable<Action> Creators(IServiceProvider services);

    private sealed class OfType<TOptions> : BoundOptions
        where TOptions : class
    {
        protected override IEnumerable<Action> Creators(IServiceProvider services) =>
            services.GetServices<IOptionsChangeTokenSource<TOptions>>().Select(source => source.Name ?? Options.DefaultName).Distinct()
                .Select(name => new Action(() => services.GetRequiredService<IOptionsFactory<TOptions>>().Create(name)));
    }
}
