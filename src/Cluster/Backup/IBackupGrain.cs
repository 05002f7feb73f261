namespace Cluster.Backup;

/// <summary>One backup, restore or recovery, on the silo that carries it out. Its key is drawn by the client.</summary>
[Alias("Cluster.Backup.IBackupGrain")]
internal interface IBackupGrain : IGrainWithGuidKey
{
    /// <summary>Returns the next piece of a backup, which begins at offset 0. An empty piece is the end.</summary>
    [Alias("Read"), ResponseTimeout("00:02:00")]
    Task<byte[]> ReadAsync(long offset);

    /// <summary>Checks that a restore may begin, and returns the largest size of a piece.</summary>
    [Alias("BeginRestore"), ResponseTimeout("00:01:00")]
    Task<int> BeginRestoreAsync(bool replace);

    /// <summary>Adds a piece to the file that is to be restored.</summary>
    [Alias("Write"), ResponseTimeout("00:01:00")]
    Task WriteAsync(long offset, byte[] piece);

    /// <summary>Prepares the state that was sent, and orders the silos to restart with it.</summary>
    [Alias("Restore"), ResponseTimeout("01:00:00")]
    Task RestoreAsync(bool replace, long tokensAbove, CancellationToken cancellationToken);

    [Alias("PlanRecovery"), ResponseTimeout("00:01:00")]
    Task<RecoveryPlan> PlanRecoveryAsync(string? from);

    /// <summary>Prepares what the surviving disks hold, and orders the silos to restart with it.</summary>
    [Alias("Recover"), ResponseTimeout("01:00:00")]
    Task RecoverAsync(RecoveryPlan plan, long tokensAbove, CancellationToken cancellationToken);

    [Alias("Status"), ResponseTimeout("00:00:10")]
    Task<RestoreStatus> GetStatusAsync(Guid restore);

    /// <summary>Frees what the silo keeps for a backup or an upload that is not going to be finished.</summary>
    [Alias("End"), ResponseTimeout("00:00:02")]
    Task EndAsync();
}
