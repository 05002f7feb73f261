using Cluster.Backup;

namespace Cluster.Cli.Json;

/// <summary>A backup file and what it holds.</summary>
internal sealed record BackupDocument(
    string File,
    DateTimeOffset TakenAt,
    string ClusterId,
    long Registers,
    long TransactionalGrains,
    long Sagas,
    long GrainStates,
    IReadOnlyList<string> AbsentSilos,
    IReadOnlyList<string> Omitted,
    long Bytes,
    string Checksum,
    IReadOnlyList<BackupTable> Tables)
{
    public static BackupDocument From(string file, BackupSummary backup) => new(
        file,
        backup.TakenAt,
        backup.ClusterId,
        backup.Registers,
        backup.TransactionalGrains,
        backup.Sagas,
        backup.GrainStates,
        backup.AbsentSilos,
        backup.Omitted,
        backup.Bytes,
        backup.Checksum,
        backup.Tables);
}

/// <summary>An item of <c>backups list</c> and <c>backups check</c>.</summary>
/// <param name="Problem">Why the file cannot be restored. <paramref name="Backup"/> is then null.</param>
internal sealed record StoredBackupDocument(string File, bool IsWhole, string? Problem, BackupDocument? Backup)
{
    public static StoredBackupDocument From(StoredBackup stored) =>
        new(stored.Path, stored.IsWhole, stored.Problem, stored.Summary is { } summary ? BackupDocument.From(stored.Path, summary) : null);
}

/// <summary>The output of <c>backups restore</c>.</summary>
internal sealed record RestoredTableDocument(string File, string Table);

/// <summary>The output of <c>restore</c>.</summary>
/// <param name="IsDone">False with <c>--no-wait</c>.</param>
/// <param name="UnreadableTables">The tables that cannot be read after the restore, or null if they were not checked.</param>
internal sealed record RestoreDocument(BackupDocument Backup, bool IsDone, IReadOnlyList<string>? UnreadableTables);

/// <summary>The output of <c>recover</c>: the data that is kept and lost.</summary>
/// <param name="IsOrdered">False with <c>--dry-run</c>.</param>
/// <param name="IsDone">False with <c>--no-wait</c>, too.</param>
internal sealed record RecoverDocument(
    IReadOnlyList<string> Survivors,
    IReadOnlyList<string> GivenUp,
    int WholeShards,
    int MinorityShards,
    int LostShards,
    bool IsOrdered,
    bool IsDone)
{
    public static RecoverDocument From(RecoveryPlan plan, bool isOrdered, bool isDone) =>
        new(plan.Survivors, plan.GivenUp, plan.WholeShards, plan.MinorityShards, plan.LostShards, isOrdered, isDone);
}
