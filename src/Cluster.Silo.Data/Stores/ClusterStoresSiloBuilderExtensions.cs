using Cluster.Silo;
using Cluster.Silo.Files;
using Cluster.Silo.Health;
using Cluster.Silo.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Orleans.Hosting;

/// <summary>Extension methods that give a silo its stores.</summary>
public static class ClusterStoresSiloBuilderExtensions
{
    /// <summary>
    /// Adds the store <c>store://NAME/</c>, or changes the options that it has from the <c>Cluster:Stores</c> section. The silo fails to
    /// start if the options are invalid. It does not contact the store until the first use.
    /// </summary>
    public static ISiloBuilder AddClusterStore(this ISiloBuilder builder, string name, Action<ClusterStoreOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(configure);
        builder.Services.AddSingleton(new StoreInCode(name, configure));
        return builder;
    }

    internal static void AddStores(this ISiloBuilder builder)
    {
        var section = builder.Configuration.GetSection(StoreSettings.Section);
        builder.Services.AddSingleton(services => new FileStores(Read(section, services).Select(store => Create(store, services))));
        builder.Services.AddSingleton(services =>
            new FileCache(FileCache.RootOf(services), services.GetRequiredService<IOptions<ClusterFilesOptions>>().Value.CacheBytes));
        builder.Services.AddSingleton<IDiskStatus>(services => services.GetRequiredService<FileStores>());
        builder.Services.AddSingleton<IConfigurationValidator, Validator>();
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<SiloCalls<ISharedFolderCheck>>();
        builder.Services.AddSingleton<TemporaryFiles>().AddHostedService(services => services.GetRequiredService<TemporaryFiles>());
        builder.AddGrainService<SharedFolderCheck>();
    }

    private static IEnumerable<StoreSettings> Read(IConfigurationSection section, IServiceProvider services)
    {
        var inCode = services.GetServices<StoreInCode>().ToLookup(store => store.Name, StringComparer.OrdinalIgnoreCase);
        var mainFolder = services.GetRequiredService<IOptions<ClusterFilesOptions>>().Value.MainFolder;
        var configured = section.GetChildren().Select(child => child.Key).Concat(string.IsNullOrEmpty(mainFolder) ? [] : [FileStores.Main]);
        foreach (var name in configured.Union(inCode.Select(group => group.Key), StringComparer.OrdinalIgnoreCase))
        {
            // Ignoring a misspelled ReadOnly would leave the store writable, and ignoring Endpoint would send requests to Amazon.
            var options = new ClusterStoreOptions();
            section.GetSection(name).Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
            foreach (var store in inCode[name])
                store.Configure(options);

            options.Url ??= name.Equals(FileStores.Main, StringComparison.OrdinalIgnoreCase) ? mainFolder : null;
            yield return new StoreSettings(name, options);
        }
    }

    private static FileStore Create(StoreSettings settings, IServiceProvider services)
    {
        if (settings.Scheme is null)
        {
            var folder = new FolderDriver(settings.Options.Url!, services.GetRequiredService<FileGuard>().Protected, TimeProvider.System);
            return new FileStore(settings, folder, settings.Options.ReadOnly ? null : CheckAsync);
        }

        var scheme = services.GetServices<StoreScheme>().LastOrDefault(known => known.Scheme == settings.Scheme);
        var kind = settings.Scheme == "s3" ? "S3" : "Azure";
        settings.Require(scheme is not null, $" needs the package Cluster.Stores.{kind}. Add it, and call silo.Add{kind}Stores().");
        return new FileStore(settings, scheme!.Create(settings));

        Task CheckAsync(FileStore store, CancellationToken cancellationToken) =>
            SharedFolderCheck.RunAsync(store, services.GetRequiredService<SiloCalls<ISharedFolderCheck>>(), cancellationToken);
    }

    private sealed record StoreInCode(string Name, Action<ClusterStoreOptions> Configure);

    private sealed class Validator(IServiceProvider services) : IConfigurationValidator
    {
        public void ValidateConfiguration() => services.GetRequiredService<FileStores>();
    }
}
