using System.Text.Json;
using Cluster.Shared;
using Cluster.Silo.Migrations;
using Cluster.Silo.Registers.Configuration;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Persists the newest map that this silo has acted on, next to its log. The file identifies whose registers the log holds, and lets the
/// silos continue if the cluster's record of the map is lost.
/// </summary>
internal sealed class RegisterMapFile
{
    private const string Name = "map.json";

    private readonly string _folder;
    private volatile RegisterMap? _latest;

    /// <exception cref="ClusterException">The file is damaged.</exception>
    public RegisterMapFile(string folder)
    {
        _folder = folder;
        var file = Path.Combine(folder, Name);
        if (!File.Exists(file))
            return;
        try
        {
            var json = File.ReadAllText(file);
            var map = RegisterMap.Parse(json);
            _latest = RegisterMapMigration.HasIdentity(json) ? map : null;
        }
        catch (Exception damage) when (damage is JsonException or FormatException)
        {
            throw new ClusterException(
                $"{file} is damaged: {damage.Message} Delete it: the silo fetches it again from the cluster, whose registers it holds.",
                damage);
        }
    }

    /// <summary>Null until the first map is saved.</summary>
    public RegisterMap? Latest => _latest;

    /// <summary>Saves a map and flushes it to disk.</summary>
    public void Save(RegisterMap map)
    {
        // Flush, then rename, so that a crash cannot leave a partial file. The log deletes leftover temporary files.
        var file = Path.Combine(_folder, Name);
        var written = $"{file}.tmp";
        using (var stream = new FileStream(written, FileMode.Create))
        {
            JsonSerializer.Serialize(stream, map);
            Disk.Flush(stream);
        }

        Disk.Replace(written, file);
        Disk.FlushFolder(_folder);
        _latest = map;
    }
}
