using System.Text.Json;
using Cluster.Silo.Tables;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>The catalog and the table files that a backup names.</summary>
/// <param name="Record">Null for a backup without tables.</param>
/// <param name="Files">By location. A table that could not be read for the backup has none.</param>
internal sealed record SavedTables(CatalogRecord? Record, ILookup<string, TableCopy> Files)
{
    public IEnumerable<CatalogEntry> Managed => (Record?.Entries ?? []).Where(entry => entry.IsManaged);

    /// <summary>The file's checksum must have been verified.</summary>
    public static SavedTables Read(Stream backup)
    {
        var content = ReadTables(backup).ToList();
        var catalog = content.OfType<Catalog>().FirstOrDefault();
        return new(
            catalog is null ? null : JsonSerializer.Deserialize<CatalogRecord>(catalog.Json),
            content.OfType<TableCopy>().ToLookup(file => file.Location));
    }
}
