namespace Cluster.Backup;

/// <summary>Runs one backup, restore or recovery. The client chooses a random key.</summary>
[Alias("Cluster.Backup.IBackupGrain")]
internal interface IBackupGrain : IGrainWithGuidKey
{
    /// <summary>Returns the next piece of a backup. Offset 0 starts the backup, and an empty piece marks the end.</summary>
    [Alias("Read"), ResponseTimeout("00:02:00")]
    Task<byte[]> ReadAsync(long offset, BackupParts without);

    /// <summary>Checks that a restore may begin, and returns the maximum piece size.</summary>
    [Alias("BeginRestore"), ResponseTimeout("00:01:00")]
    Task<int> BeginRestoreAsync(bool replace);

    /// <summary>Appends a piece to the uploaded backup file.</summary>
    [Alias("Write"), ResponseTimeout("00:01:00")]
    Task WriteAsync(long offset, byte[] piece);

    /// <summary>Prepares the state that was sent, and orders the silos to restart with it.</summary>
    [Alias("Restore"), ResponseTimeout("12:00:00")]
    Task RestoreAsync(bool replace, long tokensAbove, CancellationToken cancellationToken);

    [Alias("CreateInStore"), ResponseTimeout("12:00:00")]
    Task<BackupSummary> CreateInStoreAsync(string path, BackupParts without, CancellationToken cancellationToken);

    [Alias("VerifyInStore"), ResponseTimeout("12:00:00")]
    Task<BackupSummary> VerifyInStoreAsync(string path, CancellationToken cancellationToken);

    /// <summary>Like <see cref="RestoreAsync"/>, for a backup in a store. Returns the ID of the restore.</summary>
    /// <remarks>With <c>skipsDamaged</c>, it leaves out the tables that are damaged.</remarks>
    [Alias("RestoreFromStore"), ResponseTimeout("12:00:00")]
    Task<Guid> RestoreFromStoreAsync(string path, bool replace, long tokensAbove, bool skipsDamaged, CancellationToken cancellationToken);

    [Alias("RestoreTable"), ResponseTimeout("12:00:00")]
    Task<bool> RestoreTableAsync(string path, string table, string newName, CancellationToken cancellationToken);

    /// <summary>Describes the backups at a path. With <paramref name="checks"/>, reads and repairs their tables' copies.</summary>
    [Alias("Inspect"), ResponseTimeout("12:00:00")]
    Task<StoredBackup[]> InspectAsync(string? path, bool checks, CancellationToken cancellationToken);

    [Alias("PlanRecovery"), ResponseTimeout("00:01:00")]
    Task<RecoveryPlan> PlanRecoveryAsync(string? from);

    /// <summary>Prepares the state from the surviving disks, and orders the silos to restart with it.</summary>
    [Alias("Recover"), ResponseTimeout("01:00:00")]
    Task RecoverAsync(RecoveryPlan plan, long tokensAbove, CancellationToken cancellationToken);

    [Alias("Status"), ResponseTimeout("00:00:10")]
    Task<RestoreStatus> GetStatusAsync(Guid restore);

    /// <summary>Releases the silo's resources for a backup or an abandoned upload.</summary>
    [Alias("End"), ResponseTimeout("00:00:02")]
    Task EndAsync();
}
