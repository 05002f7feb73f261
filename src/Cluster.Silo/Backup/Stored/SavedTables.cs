using System.Text.Json;
using Cluster.Backup;
using Cluster.Silo.Tables;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>The catalog and the table files that a backup names.</summary>
/// <param name="Record">Null for a backup without tables.</param>
/// <param name="Files">By location. A table that could not be read for the backup has none.</param>
/// <param name="Inline">Null unless the files are inside the backup.</param>
internal sealed record SavedTables(CatalogRecord? Record, ILookup<string, TableCopy> Files, ITableCopies? Inline)
{
    public IEnumerable<CatalogEntry> Managed => (Record?.Entries ?? []).Where(entry => entry.IsManaged);

    /// <summary>The file's checksum must have been verified.</summary>
    public static SavedTables Read(Stream backup, Func<Stream> reopen)
    {
        var content = ReadTables(backup).ToList();
        var catalog = content.OfType<Catalog>().FirstOrDefault();
        var files = content.OfType<TableCopy>().ToList();
        return new(
            catalog is null ? null : JsonSerializer.Deserialize<CatalogRecord>(catalog.Json),
            files.ToLookup(file => file.Location),
            content.OfType<InlineMark>().Any() ? new InlineCopies(files, BackupFile.FindSummary(backup), reopen) : null);
    }
}
