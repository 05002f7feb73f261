using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>Checks a file that a user wants to write or delete. It catches mistakes, and does not exclude concurrent writers.</summary>
/// <exception cref="StoreException">Thrown by any member if the change would harm other files or the store is not writable.</exception>
internal sealed class TargetGuard(TableCatalog catalog)
{
    /// <summary>S3 lets a file and a folder have the same name. The file would then hide the folder's files from readers.</summary>
    public async Task CheckWriteAsync(FileStore store, string key, CancellationToken cancellationToken)
    {
        await CheckDeleteAsync(store, key, cancellationToken);
        if (key is "" or [.., '/'] || (await store.ListAsync($"{key}/", cancellationToken)).Count > 0)
            throw new StoreException($"{store.PathOf(key)} is a folder. Add the name of a file.");

        await store.CheckParentsAsync(key, cancellationToken);
    }

    public async Task CheckDeleteAsync(FileStore store, string key, CancellationToken cancellationToken)
    {
        store.CheckChange(key);
        await store.CheckWritableAsync(cancellationToken);
        var path = store.PathOf(key);
        var entries = await catalog.ListAsync(cancellationToken);
        if (entries.FirstOrDefault(entry => entry.Location is { } at && path.StartsWith($"{at}/", StringComparison.Ordinal)) is { } table)
        {
            throw new StoreException(
                $"{path} is in the folder of the table {table.Name}. Change the table with INSERT, CREATE OR REPLACE or VACUUM. "
                + (table.IsManaged ? "DROP TABLE deletes its files." : "DROP TABLE keeps its files, which you can then change."));
        }
    }
}
