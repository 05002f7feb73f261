using Cluster.Formats;
using Cluster.Security;
using Cluster.Shared;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Storage;
using Cluster.Silo.Stores;
using Cluster.Storage;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Files;

/// <summary>
/// The paths that are never users' data, in the form that <see cref="PathRules"/> takes. A data folder is protected entry by entry, since
/// users also keep their own files in folders such as <c>data</c>. docs/operations/security.md lists the same paths.
/// </summary>
internal static class ProtectedPaths
{
    /// <summary>
    /// Keys of the issuer and other programs often share the silo's folder. Kubernetes keeps a secret's files in folders named <c>..*</c>.
    /// </summary>
    private static readonly string[] BesideCertificates = ["*.pem", "*.key", "*.crt", "*.pfx", "*.p12", "..?*"];

    public static IReadOnlyList<string> Of(IServiceProvider services, IConfiguration configuration)
    {
        var (files, folders) =
            (services.GetRequiredService<IOptions<ClusterFilesOptions>>().Value, services.GetRequiredService<SiloFolders>());
        var databases = files.Databases.Concat(Databases(configuration));

        // DuckDB opens local paths itself, so only a store's path can keep a query from the backups in a local cluster's store.
        var ownStores = files.Databases.Select(Path.GetDirectoryName).Append(folders.DataFolder).Select(data => Path.Join(data, "files"));
        IEnumerable<string> paths =
        [
            "/proc",
            "/dev/std*",
            $"{ClusterSecret.AccountFile}*",
            Path.Combine(Path.GetTempPath(), $"{QueryWorker.FolderPrefix}*"),
            services.GetRequiredService<IOptions<ClusterDataOptions>>().Value.WorkRoot(),
            FileCache.RootOf(services),
            .. DataFolder(folders),
            .. ownStores.Where(store => store == files.MainFolder),
            .. databases.SelectMany(file => new[] { file, $"{RealPath.Of(Path.GetFullPath(file))}-*" }),
            .. Certificates(configuration.GetSection(TlsSettings.SectionName)),
            .. SettingsFiles(configuration),
        ];
        return [.. paths.Select(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))).SelectMany(Resolve).Distinct()];
    }

    /// <summary>Protects both a link and its target.</summary>
    private static string[] Resolve(string path) =>
        [Path.Join(RealPath.Of(Path.GetDirectoryName(path) ?? path), Path.GetFileName(path)), RealPath.Of(path)];

    private static IEnumerable<string> DataFolder(SiloFolders folders)
    {
        var folder = Path.TrimEndingDirectorySeparator(folders.DataFolder);
        string[] names = Path.GetFileName(folder) == DefaultFolder.Name ? [""]
            : File.Exists(Path.Combine(folder, "lock")) ? [.. DataFolders.OfSilo, .. DataFolders.OfAppHost]
            : DataFolders.OfSilo;
        var paths = names.Select(name => Path.Combine(folder, name));
        return folders.Chosen is { } own ? paths.Append(own) : paths;
    }

    private static IEnumerable<string> Databases(IConfiguration configuration) =>
        from setting in configuration.GetSection("Orleans").AsEnumerable()
        where setting.Key.EndsWith(":ProviderType", StringComparison.OrdinalIgnoreCase)
            && string.Equals(setting.Value, "Sqlite", StringComparison.OrdinalIgnoreCase)
        let provider = configuration.GetSection(ConfigurationPath.GetParentPath(setting.Key)!)
        let file = new SqliteConnectionStringBuilder(configuration.RequireConnectionString(provider)).DataSource
        where file.Length > 0
        select file;

    private static IEnumerable<string> Certificates(IConfigurationSection tls) =>
        from key in new[] { nameof(TlsSettings.CertificateFile), nameof(TlsSettings.KeyFile), nameof(TlsSettings.TrustedIssuers) }
        where !string.IsNullOrEmpty(tls[key])
        let file = Path.GetFullPath(tls[key]!)
        from name in BesideCertificates.Append(Path.GetFileName(file))
        select Path.Join(Path.GetDirectoryName(file), name);

    /// <summary>Files such as appsettings.json have connection strings, and the settings of this guard.</summary>
    private static IEnumerable<string> SettingsFiles(IConfiguration configuration) =>
        ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(provider => provider switch
        {
            ChainedConfigurationProvider chained => SettingsFiles(chained.Configuration),
            FileConfigurationProvider { Source: { Path: { } path, FileProvider: { } files } }
                when files.GetFileInfo(path).PhysicalPath is { } file => [file],
            _ => [],
        });
}
