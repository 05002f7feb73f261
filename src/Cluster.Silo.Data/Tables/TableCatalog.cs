using System.Text;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>The names of tables and views. A change that is repeated with its operation ID has no further effect.</summary>
internal sealed class TableCatalog(CatalogStorage storage, DeltaTables tables)
{
    private const int MaxNameLength = 128;

    /// <exception cref="TableException">The name is invalid. A table name is also used as a folder name.</exception>
    public static void CheckName(string name)
    {
        if (string.IsNullOrEmpty(name) || Encoding.UTF8.GetByteCount(name) > MaxNameLength
            || !name.All(letter => letter == '_' || char.IsLetterOrDigit(letter)))
        {
            throw new TableException($"'{name}' cannot name a table or a view. Use letters, digits and _, at most {MaxNameLength} bytes.");
        }
    }

    public static TableException Exists(CatalogEntry entry) =>
        new($"The {KindOf(entry)} {entry.Name} already exists. Drop it first, or choose another name.");

    public async Task<IReadOnlyList<CatalogEntry>> ListAsync(CancellationToken cancellationToken) =>
        (await storage.ReadAsync(cancellationToken)).Entries;

    public async Task<CatalogEntry?> FindAsync(string name, CancellationToken cancellationToken) =>
        (await storage.ReadAsync(cancellationToken)).Find(name);

    /// <exception cref="TableException">The name is not that of a table.</exception>
    public async Task<CatalogEntry> FindTableAsync(string name, CancellationToken cancellationToken) =>
        AsTable(name, await FindAsync(name, cancellationToken));

    /// <summary>Reads a version of a table, or the newest.</summary>
    public async Task<TableSnapshot> ReadAsync(string name, long? version, CancellationToken cancellationToken) =>
        (await tables.ReadAsync((await FindTableAsync(name, cancellationToken)).Location!, version, cancellationToken)).ThrowIfErased();

    /// <summary>Gives a table another name. Its files stay where they are.</summary>
    public Task RenameAsync(
        string name, string newName, string operationId, Action<CatalogEntry> checkAccess, CancellationToken cancellationToken) =>
        storage.ChangeAsync(name, operationId, checkAccess, entry => AsTable(name, entry) with { Name = newName }, cancellationToken);

    public Task CreateViewAsync(CatalogEntry view, bool replace, string operationId, CancellationToken cancellationToken) =>
        CreateAsync(view, replace, operationId, checkAccess: null, cancellationToken);

    /// <summary>Adds an existing table to the catalog. <paramref name="checkAccess"/> receives the entry that it replaces.</summary>
    public async Task AttachAsync(
        string name, string location, bool replace, string operationId, CancellationToken cancellationToken,
        Action<CatalogEntry>? checkAccess = null)
    {
        var table = await tables.ReadAsync(location, null, cancellationToken);
        await CreateAsync(new(name, table.Location, null, IsManaged: false), replace, operationId, checkAccess, cancellationToken);
    }

    /// <summary>Removes a name, and deletes the files of a managed table. Returns false if the name did not exist.</summary>
    public async Task<bool> DropAsync(
        string name, bool isView, string operationId, CancellationToken cancellationToken, Action<CatalogEntry>? checkAccess = null)
    {
        var dropped = await storage.ChangeAsync(
            name, operationId, checkAccess,
            entry => entry is null || isView == (entry.Location is null)
                ? null
                : throw new TableException($"{entry.Name} is a {KindOf(entry)}. Use DROP {KindOf(entry).ToUpperInvariant()}."),
            cancellationToken);
        if (dropped.Retired is { } location)
        {
            var log = tables.LogOf(location);
            var folder = await TableFolder.ListAsync(log, cancellationToken);

            // Delete the data first. Otherwise a query could mistake a partly deleted log for an older version, and return its rows.
            await folder.DeleteAsync(folder.DataFiles, cancellationToken);
            await folder.DeleteAsync(folder.LogFiles, cancellationToken);
            await log.Store.DeleteEmptyFoldersAsync(log.Root, cancellationToken);
        }

        return dropped.Existed;
    }

    private static CatalogEntry AsTable(string name, CatalogEntry? entry) => entry switch
    {
        null => throw new TableException($"There is no table {name}. SHOW TABLES lists the tables."),
        { Location: null } => throw new TableException($"{entry.Name} is a view, not a table. Only a query can read it."),
        _ => entry,
    };

    private static string KindOf(CatalogEntry entry) => entry.Location is null ? "view" : "table";

    /// <summary>Never replaces a managed table, whose files would be left without a name.</summary>
    private async Task CreateAsync(
        CatalogEntry entry, bool replace, string operationId, Action<CatalogEntry>? checkAccess, CancellationToken cancellationToken)
    {
        CheckName(entry.Name);
        await storage.ChangeAsync(
            entry.Name, operationId, checkAccess,
            before => before is null || MayReplace(before) ? entry : throw Exists(before),
            cancellationToken);

        bool MayReplace(CatalogEntry before) => replace && !before.IsManaged && KindOf(before) == KindOf(entry);
    }
}
