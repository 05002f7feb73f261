namespace Cluster.Backup;

/// <summary>Describes the contents of a backup file.</summary>
[GenerateSerializer, Alias("Cluster.Backup.BackupSummary")]
public sealed class BackupSummary
{
    internal BackupSummary()
    {
    }

    /// <summary>Gets the point in time that the backup captures, by the clock of the silo that wrote it.</summary>
    [Id(0)]
    public DateTimeOffset TakenAt { get; internal init; }

    /// <summary>Gets the <c>Orleans:ClusterId</c> of the cluster that was backed up.</summary>
    [Id(1)]
    public string ClusterId { get; internal init; } = "";

    /// <summary>Gets the number of registers, counters, sets and maps, excluding the platform's own.</summary>
    [Id(2)]
    public long Registers { get; internal init; }

    /// <summary>Gets the number of grains that have transactional state.</summary>
    [Id(3)]
    public long TransactionalGrains { get; internal init; }

    /// <summary>Gets the number of sagas, running or finished.</summary>
    [Id(4)]
    public long Sagas { get; internal init; }

    /// <summary>Gets the number of states in the grain storage named <c>Default</c>, excluding the platform's bookkeeping.</summary>
    [Id(5)]
    public long GrainStates { get; internal init; }

    /// <summary>
    /// Gets the silos that hold replicas but did not take part in the backup. Writes at weaker consistency levels that had reached only
    /// these silos are missing.
    /// </summary>
    [Id(6)]
    public IReadOnlyList<string> AbsentSilos { get; internal init; } = [];

    /// <summary>
    /// Gets descriptions of the data that the backup does not contain, such as the files of tables. They are meant for people to read.
    /// </summary>
    [Id(7)]
    public IReadOnlyList<string> Omitted { get; internal init; } = [];

    /// <summary>Gets the size of the file, in bytes.</summary>
    [Id(8)]
    public long Bytes { get; internal set; }

    /// <summary>
    /// Gets the checksum, in lowercase hexadecimal: the SHA-256 of the file excluding its last 32 bytes, which store the checksum.
    /// </summary>
    [Id(9)]
    public string Checksum { get; internal set; } = "";

    /// <summary>Gets the managed tables and their condition. Those that a backup keeps beside it are listed only in their store.</summary>
    [Id(10)]
    public IReadOnlyList<BackupTable> Tables { get => field ?? []; internal set; }

    /// <summary>Names each table that cannot be restored, with its cause.</summary>
    internal static string DescribeDamage(IEnumerable<BackupTable> tables) => string.Join(
        ' ',
        tables.Where(table => table.Problem is not null).Select(table => $"The table {table.Name} cannot be restored. {table.Problem}"));

    internal static ClusterException Damaged(IEnumerable<BackupTable> tables) => new(
        $"{DescribeDamage(tables)} Nothing was changed. 'cluster backups check' repairs copies from a table that still exists. "
            + "'cluster restore --skip-damaged' restores the rest.");
}
