namespace Cluster.Backup;

public sealed partial class ClusterBackups
{
    /// <summary>Has a silo write a backup to a store, and verify it. See <see cref="CreateAsync"/> for what a backup holds.</summary>
    /// <param name="path">A file in a store, such as <c>store://vault/monday.backup</c>.</param>
    /// <param name="withTables">
    /// Whether to include the managed tables, at the versions that match the streams' positions. Their files are copied to the folder
    /// <c>table-files</c> beside the backup, unless an earlier backup has copied them.
    /// </param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <exception cref="ClusterException">The backup failed, or the path refers to something other than a backup.</exception>
    public Task<BackupSummary> CreateInStoreAsync(string path, bool withTables, CancellationToken cancellationToken = default) =>
        InStoreAsync(path, grain => grain.CreateInStoreAsync(path, withTables, cancellationToken));

    /// <summary>Has a silo verify the checksums of a backup in a store, including those of its tables' files.</summary>
    /// <exception cref="ClusterException">The file is not a backup, or a part of it is missing or corrupt.</exception>
    public Task<BackupSummary> VerifyInStoreAsync(string path, CancellationToken cancellationToken = default) =>
        InStoreAsync(path, grain => grain.VerifyInStoreAsync(path, cancellationToken));

    private async Task<T> InStoreAsync<T>(string path, Func<IBackupGrain, Task<T>> call)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        try
        {
            return await call(Grain(Guid.NewGuid())).ConfigureAwait(false);
        }
        catch (TypeLoadException old)
        {
            throw new ClusterException("A silo of an earlier version cannot keep backups in a store. Upgrade all silos.", old);
        }
    }
}
