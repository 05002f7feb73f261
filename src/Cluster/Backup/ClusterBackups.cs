using Cluster.Messaging.Hosting;
using Cluster.Shared;

namespace Cluster.Backup;

/// <summary>
/// Backs up and restores a running cluster, and recovers it from the surviving disks. If <c>Cluster:Access</c> is configured, these
/// operations require the <c>operator</c> role.
/// </summary>
public sealed partial class ClusterBackups
{
    private readonly IGrainFactory _grains;
    private readonly BackupParts _without;

    internal ClusterBackups(IGrainFactory grains, BackupParts without = BackupParts.None) => (_grains, _without) = (grains, without);

    /// <summary>Returns an instance whose new backups leave out some parts.</summary>
    public ClusterBackups Without(BackupParts parts) => new(_grains, _without | parts);

    /// <summary>
    /// Writes a consistent snapshot of the durable registers, transactions, sagas, managed tables, reminders and the grain storage named
    /// <c>Default</c> to a file. The snapshot is a state that a crash of all silos and the database during this call could have left.
    /// Writes pause briefly.
    /// </summary>
    /// <param name="path">
    /// The path of the file on this machine. The file appears only when it is complete, and replaces an earlier backup with the same name.
    /// </param>
    /// <param name="progress">Receives the number of bytes written so far.</param>
    /// <param name="cancellationToken">Cancels the backup. No file is left behind.</param>
    /// <exception cref="ClusterException">
    /// The backup failed, the path refers to something other than a backup, or the cluster has <see cref="BackupParts.Files"/> that were
    /// not left out.
    /// </exception>
    public async Task<BackupSummary> CreateAsync(
        string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterBackups));
        CheckIsLocalFile(path);
        path = Path.GetFullPath(path);
        RefuseToReplace(path);
        var (grain, temporary) = (Grain(Guid.NewGuid()), $"{path}.{Guid.NewGuid():N}.tmp");
        try
        {
            var summary = await DownloadAsync(grain, temporary, progress, cancellationToken).ConfigureAwait(false);
            Disk.Replace(temporary, path);
            Disk.FlushFolder(Path.GetDirectoryName(path)!);
            return summary;
        }
        catch (OutcomeUnknownException lost)
        {
            throw new ClusterException("The silo that wrote the backup does not answer. No file was written; run the backup again.", lost);
        }
        finally
        {
            if (File.Exists(temporary))
                Disk.Delete(temporary);
            await grain.EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Verifies a backup file's checksum and returns a summary of its contents. Does not need a cluster.</summary>
    /// <exception cref="ClusterException">The file is not a backup, or is corrupt.</exception>
    public static async Task<BackupSummary> VerifyAsync(string path, CancellationToken cancellationToken = default)
    {
        using var file = Open(path);
        return await BackupFile.VerifyAsync(file, path, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Uploads a backup and orders the cluster to restore it. <b>All silos stop.</b> The restored state takes effect atomically when their
    /// supervisor restarts them. After that, versions and fencing tokens are higher than all earlier ones.
    /// </summary>
    /// <param name="path">The path of the file on this machine or in a store.</param>
    /// <param name="replace">Whether the restore may replace existing data in the cluster.</param>
    /// <param name="tokensAbove">A fencing token that all later tokens must exceed, or 0 if none is known.</param>
    /// <param name="progress">Receives the number of bytes sent so far.</param>
    /// <param name="cancellationToken">Cancels the restore, unless it has already been ordered.</param>
    /// <returns>The ID to pass to <see cref="GetStatusAsync"/>.</returns>
    /// <exception cref="OutcomeUnknownException">The restore may have been ordered. It is safe to retry.</exception>
    /// <exception cref="ClusterException">The file is corrupt, or the cluster refused the restore. Nothing was changed.</exception>
    public async Task<Guid> RestoreAsync(
        string path, bool replace, long tokensAbove = 0, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterBackups));
        ArgumentOutOfRangeException.ThrowIfNegative(tokensAbove);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        if (StorePaths.IsStorePath(path))
        {
            return await InStoreAsync(
                path, silo => silo.RestoreFromStoreAsync(path, replace, tokensAbove, skipsDamaged: false, cancellationToken))
                .ConfigureAwait(false);
        }

        using var file = Open(path);
        await BackupFile.VerifyAsync(file, path, cancellationToken).ConfigureAwait(false);
        var id = Guid.NewGuid();
        var grain = Grain(id);
        try
        {
            await UploadAsync(grain, file, replace, progress, cancellationToken).ConfigureAwait(false);
            await grain.RestoreAsync(replace, tokensAbove, cancellationToken).ConfigureAwait(false);
            return id;
        }
        catch
        {
            await grain.EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Determines what a recovery from the disks of the running silos could lose. Changes nothing.</summary>
    /// <param name="from">If the silos hold registers of different clusters, the name of a silo whose registers to keep.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ClusterException">No running silo holds registers, or a silo does not respond.</exception>
    public async Task<RecoveryPlan> PlanRecoveryAsync(string? from = null, CancellationToken cancellationToken = default) =>
        await Grain(Guid.NewGuid()).PlanRecoveryAsync(from).WaitAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Abandons the disks that the plan gives up, and orders the cluster to continue from the remaining ones. <b>All silos stop</b>, as in
    /// a restore, and versions and fencing tokens increase. Grain storage is not changed.
    /// </summary>
    /// <param name="plan">The plan returned by <see cref="PlanRecoveryAsync"/>.</param>
    /// <param name="tokensAbove">A fencing token that all later tokens must exceed, or 0 if none is known.</param>
    /// <param name="cancellationToken">Cancels the recovery, unless it has already been ordered.</param>
    /// <returns>The ID to pass to <see cref="GetStatusAsync"/>.</returns>
    /// <exception cref="OutcomeUnknownException">The recovery may have been ordered. It is safe to retry.</exception>
    /// <exception cref="ClusterException">The plan is out of date, or the cluster refused the recovery. Nothing was changed.</exception>
    public async Task<Guid> RecoverAsync(RecoveryPlan plan, long tokensAbove = 0, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterBackups));
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentOutOfRangeException.ThrowIfNegative(tokensAbove);
        var id = Guid.NewGuid();
        await Grain(id).RecoverAsync(plan, tokensAbove, cancellationToken).ConfigureAwait(false);
        return id;
    }

    /// <summary>Gets the progress of a restore or recovery.</summary>
    /// <exception cref="ClusterException">No silo responds, for example because the silos are restarting.</exception>
    public async Task<RestoreStatus> GetStatusAsync(Guid restore, CancellationToken cancellationToken = default)
    {
        try
        {
            return await Grain(Guid.NewGuid()).GetStatusAsync(restore).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OrleansException stopping)
        {
            throw new ClusterUnreachableException($"No silo can report the restore's progress: {stopping.Message}", stopping);
        }
    }

    private IBackupGrain Grain(Guid id) => _grains.GetGrain<IBackupGrain>(id);

    private static void CheckIsLocalFile(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        if (StorePaths.IsStorePath(path))
            throw new ClusterException($"{path} is in a store. Call {nameof(CreateInStoreAsync)} or {nameof(VerifyInStoreAsync)}.");

        // Opening a pipe may never return. A pipe has no length, but a link to it, such as /dev/stdout, has one.
        var file = new FileInfo(path);
        if (file.Exists && (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is not FileInfo { Exists: true, Length: > 0 })
        {
            throw new ClusterException(
                $"{path} exists and is not a backup: it is a pipe, a device, a broken link or an empty file. Give the name of a file.");
        }
    }

    private static FileStream Open(string path)
    {
        CheckIsLocalFile(path);
        return File.Exists(path) ? File.OpenRead(path) : throw new ClusterException($"There is no backup file {path}.");
    }

    private static void RefuseToReplace(string path)
    {
        if (Directory.Exists(path))
            throw new ClusterException($"{path} is a folder. Give the name of the backup file.");
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            throw new ClusterException($"There is no folder {Path.GetDirectoryName(path)}. Create it, or choose another.");
        if (!File.Exists(path))
            return;

        using var file = File.OpenRead(path);
        if (!BackupFile.HasSignature(file))
            throw new ClusterException($"{path} exists and is not a backup. Delete it, or choose another name.");
    }

    private async Task<BackupSummary> DownloadAsync(
        IBackupGrain grain, string path, IProgress<long>? progress, CancellationToken cancellationToken)
    {
        using var file = Disk.CreatePrivate(path);
        while (await grain.ReadAsync(file.Position, _without).WaitAsync(cancellationToken).ConfigureAwait(false) is [_, ..] piece)
        {
            await file.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
            progress?.Report(file.Position);
        }

        Disk.Flush(file);
        return await BackupFile.VerifyAsync(file, "The backup that arrived", cancellationToken).ConfigureAwait(false);
    }

    private async Task UploadAsync(
        IBackupGrain grain, FileStream file, bool replace, IProgress<long>? progress, CancellationToken cancellationToken)
    {
        try
        {
            var largest = await grain.BeginRestoreAsync(replace).WaitAsync(cancellationToken).ConfigureAwait(false);
            largest = Math.Min(largest, MessageLimit.Of(_grains).PieceBytes);
            for (file.Position = 0; file.Position < file.Length;)
            {
                var (offset, piece) = (file.Position, new byte[Math.Min(largest, file.Length - file.Position)]);
                await file.ReadExactlyAsync(piece, cancellationToken).ConfigureAwait(false);
                await grain.WriteAsync(offset, piece).WaitAsync(cancellationToken).ConfigureAwait(false);
                progress?.Report(file.Position);
            }
        }
        catch (OutcomeUnknownException lost)
        {
            throw new ClusterException("The silo that received the backup does not answer. Nothing was changed; restore again.", lost);
        }
    }
}
