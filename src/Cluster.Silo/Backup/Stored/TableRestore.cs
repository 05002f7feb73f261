using System.Text.Json;
using Cluster.Backup;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Backup;

/// <summary>Writes a backup's tables to unused folders. The running cluster's tables stay untouched.</summary>
internal sealed class TableRestore(CatalogStorage catalog, DeltaTables tables)
{
    /// <summary>
    /// Restores all tables, and returns the catalog that names them, or null for a backup without tables. A table that is skipped keeps its
    /// name and gets an empty folder, so that its queries and streams fail and do not find an empty table.
    /// </summary>
    public async Task<string?> RestoreAllAsync(
        SavedTables saved, ITableCopies? copies, Guid restore, bool skipsDamaged, CancellationToken cancellationToken)
    {
        if (saved.Record is not { } record)
            return null;

        if ((copies = saved.Inline ?? copies) is null)
            throw new ClusterException("This backup has tables, which lie beside it in table-files. Restore it from a path in a store.");

        var moved = new Dictionary<string, string>();
        foreach (var entry in saved.Managed.DistinctBy(entry => entry.Location))
        {
            var to = moved[entry.Location!] = await ChooseLocationAsync(entry.Location!, restore, cancellationToken);
            if (await RestoreAsync(saved, entry, copies, to, cancellationToken) is { } problem && !skipsDamaged)
                throw BackupSummary.Damaged([new BackupTable(entry.Name, 0, problem, null)]);
        }

        var entries = record.Entries
            .Select(entry => moved.TryGetValue(entry.Location ?? "", out var to) ? entry with { Location = to } : entry);
        return JsonSerializer.Serialize(record with { Entries = [.. entries] });
    }

    /// <summary>Adds one table of a backup to the running cluster.</summary>
    public async Task RestoreOneAsync(
        SavedTables saved, ITableCopies copies, string table, string newName, Guid restore, CancellationToken cancellationToken)
    {
        TableCatalog.CheckName(newName);
        if (saved.Record?.Find(table) is not { IsManaged: true } entry)
        {
            var names = saved.Managed.Select(managed => managed.Name).DefaultIfEmpty("none");
            throw new ClusterException($"The backup has no managed table {table}. It has: {string.Join(", ", names)}.");
        }

        if ((await catalog.ReadAsync(cancellationToken)).Find(newName) is { } existing)
            throw TableCatalog.Exists(existing);

        var to = WithSuffix(entry.Location!, restore);
        if (await RestoreAsync(saved, entry, saved.Inline ?? copies, to, cancellationToken) is { } problem)
            throw new ClusterException($"The table {entry.Name} cannot be restored from this backup. {problem} Try an older one.");

        await catalog.ChangeAsync(
            newName, $"{restore:N}", checkAccess: null,
            before => before is null ? entry with { Name = newName, Location = to } : throw TableCatalog.Exists(before), cancellationToken);
    }

    private static string WithSuffix(string location, Guid restore) => $"{location}-{restore.ToString("N")[..8]}";

    private async Task<string> ChooseLocationAsync(string location, Guid restore, CancellationToken cancellationToken)
    {
        var (log, present) = (tables.LogOf(location), await catalog.ReadAsync(cancellationToken));
        var isNamed = present.Retired.Contains(location) || present.Entries.Any(entry => entry.Location == location);
        var isInUse = isNamed || (await log.Store.ListFolderAsync(log.Root, cancellationToken)).Count > 0;
        return isInUse ? WithSuffix(location, restore) : location;
    }

    /// <summary>Returns why the table cannot be restored, or null.</summary>
    private async Task<string?> RestoreAsync(
        SavedTables saved, CatalogEntry entry, ITableCopies copies, string to, CancellationToken token)
    {
        var problem = await copies.RestoreAsync(saved.Files[entry.Location!], tables.LogOf(to), token);
        if (problem is null)
            await tables.ReadAsync(to, null, token);

        return problem;
    }
}
