using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Backup;

/// <summary>The catalog in JSON, and the newest version of each managed table.</summary>
internal sealed record TableVersions(string Catalog, IReadOnlyList<TableSnapshot> Tables)
{
    public bool IsSameAs(TableVersions other) =>
        Catalog == other.Catalog && Tables.Select(table => table.Version).SequenceEqual(other.Tables.Select(table => table.Version));
}

/// <summary>Chooses the versions and files of the managed tables for a backup, and their folders for a restore.</summary>
internal sealed class TableCut(CatalogStorage catalog, DeltaTables tables, FileStores stores)
{
    public async Task<TableVersions> ReadAsync(CancellationToken cancellationToken)
    {
        var record = await catalog.ReadAsync(cancellationToken);
        var versions = new List<TableSnapshot>();
        foreach (var locations in ManagedIn(record).Chunk(DeltaLog.Parallelism))
            versions.AddRange(await Task.WhenAll(locations.Select(location => tables.ReadAsync(location, null, cancellationToken))));

        return new(JsonSerializer.Serialize(record), versions);
    }

    /// <summary>Lists the files of a version and of the earlier ones, which a stream that follows the table may still need.</summary>
    public static async Task<IEnumerable<BackupContent.TableCopy>> ListAsync(TableSnapshot table, CancellationToken cancellationToken)
    {
        var folder = await TableFolder.ListAsync(table.Log, cancellationToken);
        var vectors = table.Files.Select(file => file.Deleted?.FindPath()).OfType<string>().Distinct()
            .Select(path => table.Files[0] with { Path = path });
        var needed = await table.LocateAsync([.. table.Files, .. vectors], cancellationToken);
        var log = table.Log.Through(table.Version, folder.LogFiles).ToList();
        if (!log.Exists(file => file.Key == table.State.Source!.Key))
            throw StoreException.Changed(table.Store.PathOf(table.State.Source!.Key));

        var earlier = folder.DataFiles.ExceptBy(needed.Select(file => file.Key), file => file.Key);
        return [.. needed.Concat(log).Select(file => CopyOf(file, true)), .. earlier.Select(file => CopyOf(file, false))];

        // A path does not identify the content: after a restore, another commit gets the same number.
        BackupContent.TableCopy CopyOf(StoredFile file, bool isNeeded)
        {
            var path = folder.PathOf(file);
            var version = path.StartsWith(DeltaLog.Folder, StringComparison.Ordinal) ? file.Version : "";
            var name = SHA256.HashData(Encoding.UTF8.GetBytes($"{table.State.Metadata!.Id}/{path}/{version}"));
            return new(table.Location, path, file.Length, Convert.ToHexStringLower(name), isNeeded);
        }
    }

    /// <summary>
    /// Writes a backup's tables to unused folders, and returns the catalog that names them. The running cluster's tables stay untouched
    /// until the restore replaces the catalog. Returns null for a backup without tables.
    /// </summary>
    public async Task<string?> RestoreAsync(Stream backup, TableCopies? copies, Guid restore, CancellationToken cancellationToken)
    {
        var content = BackupContent.ReadTables(backup).ToList();
        if (content.OfType<BackupContent.Catalog>().FirstOrDefault() is not { } saved)
            return null;

        if (copies is null)
            throw new ClusterException("This backup has tables, which lie beside it in table-files. Restore it from a path in a store.");

        var (record, present) = (JsonSerializer.Deserialize<CatalogRecord>(saved.Json)!, await catalog.ReadAsync(cancellationToken));
        var moved = new Dictionary<string, string>();
        foreach (var location in ManagedIn(record))
        {
            var log = tables.LogOf(location);
            var isFree = !present.Retired.Contains(location) && present.Entries.All(entry => entry.Location != location)
                && (await log.Store.ListFolderAsync(log.Root, cancellationToken)).Count == 0;
            moved[location] = isFree ? location : $"{location}-{restore.ToString("N")[..8]}";
        }

        var files = content.OfType<BackupContent.TableCopy>().Select(file => file with { Location = moved[file.Location] });
        await copies.RestoreAsync([.. files], stores, cancellationToken);
        foreach (var location in moved.Values)
            await tables.ReadAsync(location, null, cancellationToken);

        var entries = record.Entries
            .Select(entry => moved.TryGetValue(entry.Location ?? "", out var to) ? entry with { Location = to } : entry);
        return JsonSerializer.Serialize(record with { Entries = [.. entries] });
    }

    private static IEnumerable<string> ManagedIn(CatalogRecord record) =>
        record.Entries.Where(entry => entry.IsManaged).Select(entry => entry.Location!).Distinct();
}
