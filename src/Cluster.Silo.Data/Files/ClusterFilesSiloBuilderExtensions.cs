using Cluster.Silo;
using Cluster.Silo.Files;
using Cluster.Silo.Security;
using Cluster.Silo.Storage;
using Cluster.Silo.Tables;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Orleans.Hosting;

/// <summary>Extension methods that restrict file access on a silo.</summary>
public static class ClusterFilesSiloBuilderExtensions
{
    /// <summary>
    /// Adds the file access restrictions, configured from the <c>Cluster:Files</c> section. <c>AddCluster</c> already calls this method;
    /// call it yourself to set options in code.
    /// </summary>
    public static ISiloBuilder AddClusterFiles(this ISiloBuilder builder, Action<ClusterFilesOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = builder.Services.AddOptions<ClusterFilesOptions>();
        if (configure is not null)
            options.PostConfigure(configure);

        if (builder.Services.Any(service => service.ServiceType == typeof(FileGuard)))
            return builder;

        var section = builder.Configuration.GetSection(ClusterFilesOptions.SectionName);
        options
            .Configure(files =>
            {
                Bind(section.GetSection(nameof(files.Folders)), files.Folders);
                Bind(section.GetSection(nameof(files.WritableFolders)), files.WritableFolders);
                files.MainFolder ??= section[nameof(files.MainFolder)];
                files.CacheFolder = section.GetValue(nameof(files.CacheFolder), files.CacheFolder);
                files.CacheBytes = section.GetValue(nameof(files.CacheBytes), files.CacheBytes);
            })
            .Validate(files => files.CacheBytes > 0, $"{ClusterFilesOptions.SectionName}:CacheBytes must be greater than 0.")
            .Validate(
                files => !files.Folders.Concat(files.WritableFolders).Any(string.IsNullOrWhiteSpace),
                $"{ClusterFilesOptions.SectionName}:Folders or WritableFolders has an empty entry. Name a folder there, or remove it.")
            .ValidateOnStart();
        builder.Services.TryAddSingleton(new SiloFolders(null, builder.Configuration));
        builder.Services.AddSingleton(services => new FileGuard(
            services.GetRequiredService<IOptions<ClusterFilesOptions>>().Value, ProtectedPaths.Of(services, builder.Configuration)));
        builder.Services.AddSingleton(services => new WriteRules(services.GetService<AccessRules>()));
        builder.AddStores();
        builder.Services.AddTables();
        return builder;
    }

    /// <summary>Also takes a single folder without an index. Ignoring such a setting would leave everything open.</summary>
    private static void Bind(IConfigurationSection setting, IList<string> folders)
    {
        if (setting.Value is { Length: > 0 } only)
            folders.Add(only);

        foreach (var entry in setting.GetChildren())
            folders.Add(entry.Value ?? "");
    }
}
