using Cluster.Shared;
using Cluster.Storage;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Storage;

/// <summary>Where a silo keeps its registers and pushed events.</summary>
/// <param name="chosen">The value of <c>Cluster:Registers:Folder</c>, or null to use the data folder.</param>
/// <param name="configuration">The silo's configuration.</param>
internal sealed class SiloFolders(string? chosen, IConfiguration configuration)
{
    public string? Chosen => chosen;

    public string DataFolder => Path.GetFullPath(ConfiguredDataFolder(configuration) ?? DefaultFolder.Name);

    /// <summary>The folder that holds the storage format file for the silos' data below it.</summary>
    public string Root => Path.GetFullPath(chosen ?? DataFolder);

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

    public string RegistersOf(string silo) => Path.GetFullPath(Path.Combine(chosen ?? Path.Combine(DataFolder, "registers"), silo));

    public string EventsOf(string silo) => Path.Combine(Root, "events", silo);

    /// <summary>Closes what silos have stored to other accounts, also the logs of silos that have left or were restored.</summary>
    public void MakePrivate()
    {
        if (chosen is null)
            DataFolders.Create(DataFolder, "registers");

        var folders = Directory.CreateDirectory(RegistersOf("")).GetDirectories()
            .Where(folder => folder.Name == ".replaced" || File.Exists(Path.Combine(folder.FullName, "map.json")));
        foreach (var folder in folders.Select(folder => folder.FullName).Append(EventsOf("")))
            Disk.MakePrivate(folder);
    }
}
