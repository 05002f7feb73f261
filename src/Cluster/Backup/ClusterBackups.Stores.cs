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
    /// <exception cref="ClusterException">
    /// As for <see cref="CreateAsync"/>. If only some tables cannot be read, the backup is written without them, and the message names
    /// them.
    /// </exception>
    public Task<BackupSummary> CreateInStoreAsync(string path, bool withTables, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterBackups));
        return InStoreAsync(
            path, grain => grain.CreateInStoreAsync(path, withTables ? _without : _without | BackupParts.Tables, cancellationToken));
    }

    /// <summary>Has a silo verify the checksums of a backup in a store, including those of its tables' files.</summary>
    /// <exception cref="ClusterException">The file is not a backup, or a part of it is missing or corrupt.</exception>
    public Task<BackupSummary> VerifyInStoreAsync(string path, CancellationToken cancellationToken = default) =>
        InStoreAsync(path, grain => grain.VerifyInStoreAsync(path, cancellationToken));

    /// <summary>
    /// Lists backups, the newest first. A silo verifies their files. Of their tables' copies, it checks that they exist and are not known
    /// to be damaged.
    /// </summary>
    /// <param name="path">A folder or a backup in a store. The default is <c>Cluster:Backup:Path</c>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ClusterException">The store cannot be read.</exception>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(string? path = null, CancellationToken cancellationToken = default) =>
        await Grain(Guid.NewGuid()).InspectAsync(path, checks: false, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Reads backups with all copies of their tables, and reports what cannot be restored. A damaged copy is made again if the table still
    /// has the file.
    /// </summary>
    /// <inheritdoc cref="ListAsync"/>
    public async Task<IReadOnlyList<StoredBackup>> CheckAsync(string? path = null, CancellationToken cancellationToken = default) =>
        await Grain(Guid.NewGuid()).InspectAsync(path, checks: true, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Like <see cref="RestoreAsync"/>, but continues without the tables whose copies are damaged. Such a table keeps its name, and every
    /// use of it fails until you drop it. <see cref="CheckAsync"/> names them beforehand.
    /// </summary>
    /// <param name="path">A backup in a store.</param>
    /// <param name="replace">Whether the restore may replace existing data in the cluster.</param>
    /// <param name="tokensAbove">A fencing token that all later tokens must exceed, or 0 if none is known.</param>
    /// <param name="cancellationToken">Cancels the restore, unless it has already been ordered.</param>
    /// <inheritdoc cref="RestoreAsync" path="/returns|/exception"/>
    public Task<Guid> RestoreIntactAsync(string path, bool replace, long tokensAbove = 0, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterBackups));
        ArgumentOutOfRangeException.ThrowIfNegative(tokensAbove);
        return InStoreAsync(path, grain => grain.RestoreFromStoreAsync(path, replace, tokensAbove, skipsDamaged: true, cancellationToken));
    }

    /// <summary>Adds one managed table of a backup to the running cluster. Nothing else changes, and no silo restarts.</summary>
    /// <param name="path">A backup in a store.</param>
    /// <param name="table">The table's name in the backup.</param>
    /// <param name="newName">The name for the restored table. The default is the same name. It must not be in use.</param>
    /// <param name="cancellationToken">Cancels the restore.</param>
    /// <exception cref="ClusterException">The backup lacks the table, its copies are damaged, or the name is in use.</exception>
    public Task RestoreTableAsync(string path, string table, string? newName = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterBackups));
        ArgumentException.ThrowIfNullOrWhiteSpace(table);
        return InStoreAsync(path, grain => grain.RestoreTableAsync(path, table, newName ?? table, cancellationToken));
    }

    private Task<T> InStoreAsync<T>(string path, Func<IBackupGrain, Task<T>> call)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        return call(Grain(Guid.NewGuid()));
    }
}
