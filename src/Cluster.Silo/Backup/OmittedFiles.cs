using Cluster.Backup;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Storage;

namespace Cluster.Silo.Backup;

/// <summary>Names the tables and stores whose files a backup does not contain.</summary>
internal sealed class OmittedFiles(TableCatalog catalog, FileStores stores)
{
    private const int MaxNames = 10;

    /// <exception cref="ClusterException">The cluster has <see cref="BackupParts.Files"/>, and the user has not left them out.</exception>
    public async Task RefuseAsync(BackupParts without, CancellationToken cancellationToken)
    {
        if (without.HasFlag(BackupParts.Files))
            return;

        var attached = (await catalog.ListAsync(cancellationToken)).FirstOrDefault(entry => entry is { Location: { }, IsManaged: false });
        var main = stores.All.FirstOrDefault(store => store.Name == FileStores.Main);
        var found = attached is not null ? $"the table {attached.Name} at {attached.Location}"
            : main is not null ? await FindUsersFileAsync(main, "", cancellationToken)
            : null;
        if (found is not null)
        {
            throw new ClusterException(
                $"The cluster has files that a backup cannot hold, such as {found}. No backup was written. Pass --without files "
                + "(in code, Backups.Without(BackupParts.Files)), and copy the stores with their own tools after the backup.");
        }
    }

    public async Task<string[]> DescribeAsync(BackupParts without, CancellationToken cancellationToken)
    {
        var hasTables = !without.HasFlag(BackupParts.Tables);
        var tables = (await catalog.ListAsync(cancellationToken))
            .Where(entry => entry.Location is not null && !(hasTables && entry.IsManaged));
        return
        [
            .. Describe("rows", "table", [.. tables.Select(table => table.Name)]),
            .. Describe(hasTables ? "other files" : "files", "store", [.. stores.All.Select(store => store.Name)]),
            .. without.HasFlag(BackupParts.Reminders) ? ["reminders"] : Array.Empty<string>(),
        ];
    }

    /// <summary>Returns the path of a file that is not temporary, and belongs to no managed table and no backup; or null.</summary>
    private static async Task<string?> FindUsersFileAsync(FileStore main, string folder, CancellationToken cancellationToken)
    {
        foreach (var entry in await main.ListFolderAsync(folder, cancellationToken))
        {
            var path = main.PathOf(entry.Key);
            if (path == TableWrites.ManagedRoot || entry.Key == ".tmp/" || entry.Key[folder.Length..] == BackupMarks.CopiesFolder)
                continue;

            var found = entry.IsFolder ? await FindUsersFileAsync(main, entry.Key, cancellationToken)
                : entry.Length > 0 && !StoredBackups.IsBackup(main, entry, cancellationToken) ? path
                : null;
            if (found is not null)
                return found;
        }

        return null;
    }

    private static string[] Describe(string content, string kind, string[] names) => names.Length switch
    {
        0 => [],
        1 => [$"the {content} of the {kind} {names[0]}"],
        <= MaxNames => [$"the {content} of {names.Length} {kind}s: {string.Join(", ", names)}"],
        _ => [$"the {content} of {names.Length} {kind}s, including {string.Join(", ", names[..MaxNames])}"],
    };
}
