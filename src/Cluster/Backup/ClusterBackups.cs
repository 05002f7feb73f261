using Cluster.Messaging.Hosting;
using Cluster.Storage;

namespace Cluster.Backup;

/// <summary>
/// Backs up a running cluster, restores it, and recovers it from the disks that are left. With <c>Cluster:Access</c> each takes the role
/// <c>operator</c>. All silos must be of version 0.3.0 or later.
/// </summary>
public sealed class ClusterBackups
{
    private readonly IGrainFactory _grains;

    internal ClusterBackups(IGrainFactory grains) => _grains = grains;

    /// <summary>
    /// Writes one consistent state of the durable registers, transactions, sagas and the grain storage named <c>Default</c> to a file.
    /// The state is one that a crash of all silos and the database during this call could have left. Writes pause for a moment.
    /// </summary>
    /// <param name="path">The file, on this machine. It appears when it is complete, and replaces an earlier backup of that name.</param>
    /// <param name="progress">Receives the number of bytes written so far.</param>
    /// <param name="cancellationToken">Stops the backup and leaves no file.</param>
    /// <exception cref="ClusterException">The backup failed, or the path names something other than a backup.</exception>
    public async Task<BackupSummary> CreateAsync(
        string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        path = Path.GetFullPath(path);
        RefuseToReplace(path);
        var (grain, temporary) = (Grain(Guid.NewGuid()), $"{path}.{Guid.NewGuid():N}.tmp");
        try
        {
            var summary = await DownloadAsync(grain, temporary, progress, cancellationToken).ConfigureAwait(false);
            File.Move(temporary, path, overwrite: true);
            FolderSync.Flush(Path.GetDirectoryName(path)!);
            return summary;
        }
        catch (OutcomeUnknownException lost)
        {
            throw new ClusterException("The silo that wrote the backup does not answer. No file was written; run the backup again.", lost);
        }
        finally
        {
            if (File.Exists(temporary))
                File.Delete(temporary);
            await grain.EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Checks a backup file against its checksum and returns what it holds. Needs no cluster.</summary>
    /// <exception cref="ClusterException">The file is no backup, or is damaged.</exception>
    public static async Task<BackupSummary> VerifyAsync(string path, CancellationToken cancellationToken = default)
    {
        using var file = Open(path);
        return await BackupFile.VerifyAsync(file, path, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends a backup to the cluster and orders it to continue from that state. <b>All silos stop</b>; the state takes effect, all at once,
    /// when their supervisor has started them again. Versions and fencing tokens then are above all earlier ones.
    /// </summary>
    /// <param name="path">The file, on this machine.</param>
    /// <param name="replace">Whether data that the cluster holds may be replaced.</param>
    /// <param name="tokensAbove">A fencing token that all later ones must exceed; 0 when none is known.</param>
    /// <param name="progress">Receives the number of bytes sent so far.</param>
    /// <param name="cancellationToken">Stops the restore, unless it has been ordered by then.</param>
    /// <returns>The identity to pass to <see cref="GetStatusAsync"/>.</returns>
    /// <exception cref="OutcomeUnknownException">The restore may have been ordered. It is safe to repeat.</exception>
    /// <exception cref="ClusterException">The file is damaged or the cluster refused; nothing was changed.</exception>
    public async Task<Guid> RestoreAsync(
        string path, bool replace, long tokensAbove = 0, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(tokensAbove);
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

    /// <summary>Finds out what a recovery from the disks of the running silos may lose. Changes nothing.</summary>
    /// <param name="from">Where silos hold registers of different clusters, a silo whose registers count.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="ClusterException">No running silo holds registers, or a silo does not answer.</exception>
    public async Task<RecoveryPlan> PlanRecoveryAsync(string? from = null, CancellationToken cancellationToken = default) =>
        await Grain(Guid.NewGuid()).PlanRecoveryAsync(from).WaitAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Gives up the disks that the plan names, and orders the cluster to continue from the others. <b>All silos stop</b>, as for a restore,
    /// and versions and fencing tokens rise. Grain storage stays as it is.
    /// </summary>
    /// <param name="plan">What <see cref="PlanRecoveryAsync"/> returned.</param>
    /// <param name="tokensAbove">A fencing token that all later ones must exceed; 0 when none is known.</param>
    /// <param name="cancellationToken">Stops the recovery, unless it has been ordered by then.</param>
    /// <returns>The identity to pass to <see cref="GetStatusAsync"/>.</returns>
    /// <exception cref="OutcomeUnknownException">The recovery may have been ordered. It is safe to repeat.</exception>
    /// <exception cref="ClusterException">The plan no longer holds, or the cluster refused; nothing was changed.</exception>
    public async Task<Guid> RecoverAsync(RecoveryPlan plan, long tokensAbove = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentOutOfRangeException.ThrowIfNegative(tokensAbove);
        var id = Guid.NewGuid();
        await Grain(id).RecoverAsync(plan, tokensAbove, cancellationToken).ConfigureAwait(false);
        return id;
    }

    /// <summary>Tells how far a restore or a recovery is.</summary>
    /// <exception cref="ClusterException">No silo answers, as while they restart.</exception>
    public async Task<RestoreStatus> GetStatusAsync(Guid restore, CancellationToken cancellationToken = default)
    {
        try
        {
            return await Grain(Guid.NewGuid()).GetStatusAsync(restore).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OrleansException stopping)
        {
            throw new ClusterUnreachableException($"No silo can tell how far the restore is: {stopping.Message}", stopping);
        }
    }

    private IBackupGrain Grain(Guid id)
    {
        try
        {
            return _grains.GetGrain<IBackupGrain>(id);
        }
        catch (ArgumentException unknown)
        {
            throw new ClusterException("No silo of this cluster can back up or restore. Upgrade all silos to 0.3.0 or later.", unknown);
        }
    }

    private static FileStream Open(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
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

        // Devices and pipes have no length, and are not opened: that might never return.
        using var file = new FileInfo(path).Length == 0 ? Stream.Null : File.OpenRead(path);
        if (!BackupFile.HasSignature(file))
            throw new ClusterException($"{path} exists and is not a backup. Delete it, or choose another name.");
    }

    private static async Task<BackupSummary> DownloadAsync(
        IBackupGrain grain, string path, IProgress<long>? progress, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var file = new FileStream(path, options);
        while (await grain.ReadAsync(file.Position).WaitAsync(cancellationToken).ConfigureAwait(false) is { Length: > 0 } piece)
        {
            await file.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
            progress?.Report(file.Position);
        }

        file.Flush(flushToDisk: true);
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
