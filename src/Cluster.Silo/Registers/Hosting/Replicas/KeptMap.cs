using System.Text.Json;
using Cluster.Silo.Registers.Configuration;
using Cluster.Storage;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// The newest map that this silo has acted on, in a file beside its log. It tells whose registers the log holds, and lets the silos go on
/// when the cluster's record of the map is lost.
/// </summary>
internal sealed class KeptMap
{
    private const string Name = "map.json";

    private readonly string _folder;
    private volatile RegisterMap? _latest;

    /// <exception cref="ClusterException">The file is damaged.</exception>
    public KeptMap(string folder)
    {
        _folder = folder;
        var file = Path.Combine(folder, Name);
        if (!File.Exists(file))
            return;
        try
        {
            _latest = RegisterMap.Parse(File.ReadAllText(file));
        }
        catch (Exception damage) when (damage is JsonException or FormatException)
        {
            throw new ClusterException(
                $"{file} is damaged: {damage.Message} Delete it: the silo fetches it again from the cluster, whose registers it holds.",
                damage);
        }
    }

    /// <summary>Null before the first.</summary>
    public RegisterMap? Latest => _latest;

    /// <summary>Keeps a map; returns when it is on the disk.</summary>
    public void Keep(RegisterMap map)
    {
        // Renamed into place when it is on the disk, so that no crash leaves half a file. The log deletes what such a crash leaves.
        var file = Path.Combine(_folder, Name);
        var written = $"{file}.tmp";
        using (var stream = new FileStream(written, FileMode.Create))
        {
            JsonSerializer.Serialize(stream, map);
            stream.Flush(flushToDisk: true);
        }

        File.Move(written, file, overwrite: true);
        FolderSync.Flush(_folder);
        _latest = map;
    }
}
