using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>The catalog in JSON, and the newest version of each managed table that can be read.</summary>
internal sealed record TableVersions(string Catalog, IReadOnlyList<TableSnapshot> Tables)
{
    public bool IsSameAs(TableVersions other) =>
        Catalog == other.Catalog && Tables.Select(table => table.Version).SequenceEqual(other.Tables.Select(table => table.Version));
}

/// <summary>Chooses the versions and files of the managed tables for one backup. A damaged table does not stop the others.</summary>
internal sealed class TableCut(CatalogStorage catalog, DeltaTables tables)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<TableSnapshot?>>> _present = new();

    /// <summary>What is wrong with the tables themselves, by location.</summary>
    public ConcurrentDictionary<string, string> Damage { get; } = new();

    public async Task<TableVersions> ReadAsync(CancellationToken cancellationToken)
    {
        var record = await catalog.ReadAsync(cancellationToken);
        var versions = new List<TableSnapshot?>();
        Damage.Clear();
        var managed = record.Entries.Where(entry => entry.IsManaged).Select(entry => entry.Location!).Distinct();
        foreach (var locations in managed.Chunk(DeltaLog.Parallelism))
            versions.AddRange(await Task.WhenAll(locations.Select(location => TryReadAsync(location, cancellationToken))));

        return new(JsonSerializer.Serialize(record), [.. versions.OfType<TableSnapshot>()]);
    }

    /// <summary>Lists the files of a version and of the earlier ones, which a stream that follows the table may still need.</summary>
    /// <exception cref="StoreException">A vacuum or a drop has overtaken the backup, or the store is unavailable.</exception>
    public async Task<IEnumerable<TableCopy>> ListAsync(TableSnapshot table, CancellationToken cancellationToken)
    {
        var folder = await TableFolder.ListAsync(table.Log, cancellationToken);
        var log = table.Log.Through(table.Version, folder.LogFiles).ToList();
        if (!log.Exists(file => file.Key == table.State.Source!.Key))
            throw StoreException.Changed(table.Store.PathOf(table.State.Source!.Key));

        var listed = folder.DataFiles.ToDictionary(file => file.Key);
        var needed = new List<StoredFile>();
        foreach (var file in table.Files.Concat(TableFile.VectorsOf(table.Files)))
        {
            var key = table.KeyOf(file);
            var found = listed.GetValueOrDefault(key) ?? await table.Store.FindAsync(key, cancellationToken);
            var isIntact = found is not null && (file.Length == 0 || found.Length == file.Length);
            needed.Add(isIntact ? found! : await NoteLossAsync(table, file, cancellationToken));
        }

        var earlier = listed.Values.ExceptBy(needed.Select(file => file.Key), file => file.Key);
        return [.. needed.Concat(log).Select(file => CopyOf(table, file, true)), .. earlier.Select(file => CopyOf(table, file, false))];
    }

    /// <summary>Opens the file that a copy was made from. Returns null if the table no longer has exactly that file.</summary>
    public async Task<Stream?> OpenOriginalAsync(TableCopy copy, CancellationToken cancellationToken)
    {
        try
        {
            var log = tables.LogOf(copy.Location);
            var table = await _present.GetOrAdd(copy.Location, _ => new(() => tables.FindAsync(log, cancellationToken))).Value;
            var file = table is null ? null : await log.Store.FindAsync(log.Root + copy.Path, cancellationToken);
            return file is not null && CopyOf(table!, file, copy.IsNeeded) == copy
                ? await log.Store.OpenAsync(file, 0, file.Length, cancellationToken)
                : null;
        }
        catch (Exception e) when (IsLasting(e))
        {
            Damage[copy.Location] = e.Message;
            return null;
        }
    }

    private static bool IsLasting(Exception failure) =>
        failure is TableException or StoreException { IsTransient: false, IsChanged: false };

    /// <summary>A path does not identify the content: after a restore, another commit gets the same number.</summary>
    private static TableCopy CopyOf(TableSnapshot table, StoredFile file, bool isNeeded)
    {
        var path = file.Key[table.Log.Root.Length..];
        var version = path.StartsWith(DeltaLog.Folder, StringComparison.Ordinal) ? file.Version : "";
        var name = SHA256.HashData(Encoding.UTF8.GetBytes($"{table.State.Metadata!.Id}/{path}/{version}"));
        return new(table.Location, path, file.Length, Convert.ToHexStringLower(name), isNeeded);
    }

    /// <summary>Describes a lost file as the log does, because an earlier backup may have copied it.</summary>
    private async Task<StoredFile> NoteLossAsync(TableSnapshot table, TableFile file, CancellationToken cancellationToken)
    {
        var path = table.Store.PathOf(table.KeyOf(file));
        var newest = await tables.FindAsync(table.Log, cancellationToken);
        if (newest?.Version != table.Version && newest?.State.Files.ContainsKey(file.Path) != true)
            throw StoreException.Changed(path);

        Damage[table.Location] = $"The table itself has lost the file {path}.";
        return new(table.KeyOf(file), file.Length, default, "");
    }

    private async Task<TableSnapshot?> TryReadAsync(string location, CancellationToken cancellationToken)
    {
        try
        {
            return await tables.ReadAsync(location, null, cancellationToken);
        }
        catch (Exception e) when (IsLasting(e))
        {
            Damage[location] = e.Message;
            return null;
        }
    }
}
