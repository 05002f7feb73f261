using System.Globalization;
using Cluster.Shared;

namespace Cluster.Silo.Storage;

/// <summary>The file in a data folder that holds the number of its storage format.</summary>
internal static class StorageFormatFile
{
    public const string Name = "storage-format";

    /// <summary>
    /// Checks that this version supports the folder's format, and records the current one. Silos may call this concurrently.
    /// </summary>
    /// <exception cref="ClusterException">A later version of Cluster has written to the folder.</exception>
    public static void Open(string folder)
    {
        var file = Path.Combine(folder, Name);
        var found = File.Exists(file) ? Parse(file) : 0;
        StorageFormat.ThrowIfNewer(found, $"The data folder {folder}");
        if (found == StorageFormat.Current)
            return;

        // Flush a temporary file and rename it, so that a crash cannot leave a partial file.
        Directory.CreateDirectory(folder);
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
                + $"Restore the file from a backup of the folder; "
                    +
                $"if only this version of Cluster has used the folder, write {StorageFormat.Current} into it.");
    }
}
