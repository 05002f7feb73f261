using System.Globalization;
using Cluster.Shared;

namespace Cluster.Silo.Storage;

/// <summary>The file in a data folder that holds the number of its storage format.</summary>
internal static class StorageFormatFile
{
    public const string Name = "storage-format";

    /// <summary>Returns the folder's format, or 0 if it has no record.</summary>
    /// <exception cref="ClusterException">A later version of Cluster has written to the folder.</exception>
    public static int Check(string folder)
    {
        var file = Path.Combine(folder, Name);
        var found = File.Exists(file) ? Parse(file) : 0;
        StorageFormat.ThrowIfNewer(found, $"The data folder {folder}");
        return found;
    }

    /// <summary>Records the current format. Silos may call this concurrently.</summary>
    public static void Record(string folder)
    {
        if (Check(folder) == StorageFormat.Current)
            return;

        // Flush a temporary file and rename it, so that a crash cannot leave a partial file.
        Directory.CreateDirectory(folder);
        var file = Path.Combine(folder, Name);
        var written = $"{file}.{Guid.NewGuid():N}";
        using (var stream = new FileStream(written, FileMode.CreateNew))
        using (var writer = new StreamWriter(stream))
        {
            writer.Write($"{StorageFormat.Current}\n");
            writer.Flush();
            Disk.Flush(stream);
        }

        Disk.Replace(written, file);
        Disk.FlushFolder(folder);
    }

    private static int Parse(string file)
    {
        var text = Disk.ReadText(file).Trim();
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var format) && format > 0
            ? format
            : throw new ClusterException(
                $"{file} should hold the number of the folder's storage format and holds '{text}'. "
                + "Restore the file from a backup of the folder; "
                + $"if only this version of Cluster has used the folder, write {StorageFormat.Current} into it.");
    }
}
