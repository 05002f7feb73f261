namespace Cluster.Backup;

/// <summary>A backup file in a store, and its condition.</summary>
/// <param name="Path">The path of the file.</param>
/// <param name="Summary">Its contents, including the state of each table. Null if the file cannot be restored.</param>
/// <param name="Problem">Why the file cannot be restored, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.StoredBackup")]
public sealed record StoredBackup(
    [property: Id(0)] string Path, [property: Id(1)] BackupSummary? Summary, [property: Id(2)] string? Problem)
{
    /// <summary>Gets whether no damage was found in the file or in any of its tables.</summary>
    public bool IsWhole => Summary?.Tables.All(table => table.Problem is null) == true;
}

/// <summary>A managed table in a backup. Each table is restored, or is damaged, independently of the rest.</summary>
/// <param name="Name">The table's name when the backup was taken.</param>
/// <param name="Bytes">The size of its files.</param>
/// <param name="Problem">Why the table cannot be restored from this backup, or null.</param>
/// <param name="Warning">Damage that does not prevent a restore, such as a copy that was repaired, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.BackupTable")]
public sealed record BackupTable(
    [property: Id(0)] string Name, [property: Id(1)] long Bytes, [property: Id(2)] string? Problem, [property: Id(3)] string? Warning)
{
    /// <summary>Whether the warning is about the table itself, which then needs an operator.</summary>
    [Id(4)]
    internal bool HasLostFile { get; init; }
}
