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
        var isInline = content.OfType<InlineMark>().Any();
        return Of(content, isInline ? new InlineCopies(content.OfType<TableCopy>(), BackupFile.FindSummary(backup), reopen) : null);
    }

    public static SavedTables Of(List<BackupContent> content, ITableCopies? inline = null) => new(
        content.OfType<Catalog>().FirstOrDefault() is { } catalog ? JsonSerializer.Deserialize<CatalogRecord>(catalog.Json) : null,
        content.OfType<TableCopy>().ToLookup(file => file.Location),
        inline);

    public BackupTable[] Describe() =>
        [.. Managed.Select(table => new BackupTable(table.Name, Files[table.Location!].Sum(file => file.Length), null, null))];
}
