using Cluster.Shared;
using Cluster.Silo.Storage.Log;
using Cluster.Storage;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Where a silo keeps its log.</summary>
internal static class RegisterFolder
{
    /// <summary>See <see cref="ClusterRegistersOptions.Folder"/>.</summary>
    public static string Of(string silo, ClusterRegistersOptions options, IConfiguration configuration) =>
        Path.GetFullPath(Path.Combine(options.Folder ?? Path.Combine(DataFolder(configuration), "registers"), silo));

    /// <summary>The folder that holds the storage format file for the silos' data below it.</summary>
    public static string Root(ClusterRegistersOptions options, IConfiguration configuration) =>
        Path.GetFullPath(options.Folder ?? DataFolder(configuration));

    /// <summary>The silos whose logs, in sibling folders of this silo's, contain records.</summary>
    public static string[] Neighbours(string folder) =>
    [
        .. Directory.EnumerateDirectories(Path.GetDirectoryName(folder)!, "*", new EnumerationOptions())
            .Where(other => other != folder && HasRecords(other))
            .Select(other => Path.GetFileName(other)),
    ];

    /// <summary>Checks only file names and sizes, because another process may be writing there.</summary>
    private static bool HasRecords(string folder) => new DirectoryInfo(folder).EnumerateFiles("*", new EnumerationOptions())
        .Any(file => LogFileNames.SnapshotThrough(file.Name) is not null
            || (LogFileNames.SegmentFirst(file.Name) is not null && file.Length > LogHeader.Bytes));

    private static string DataFolder(IConfiguration configuration) => ConfiguredDataFolder(configuration) ?? DefaultFolder.Name;

    /// <summary>The data folder that the configuration names, or that of its embedded database.</summary>
    public static string? ConfiguredDataFolder(IConfiguration configuration)
    {
        if (configuration["CLUSTER_DATA"] is { Length: > 0 } data)
            return data;
        var storage = configuration.GetSection("Orleans:GrainStorage:Default");
        return string.Equals(storage["ProviderType"], "Sqlite", StringComparison.OrdinalIgnoreCase)
            && new SqliteConnectionStringBuilder(configuration.RequireConnectionString(storage)).DataSource is { Length: > 0 } database
            && Path.GetDirectoryName(Path.GetFullPath(database)) is { } folder
            ? folder
            : null;
    }
}
