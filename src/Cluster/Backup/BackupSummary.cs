namespace Cluster.Backup;

/// <summary>Describes the contents of a backup file.</summary>
public sealed class BackupSummary
{
    internal BackupSummary()
    {
    }

    /// <summary>Gets the point in time that the backup captures, by the clock of the silo that wrote it.</summary>
    public DateTimeOffset TakenAt { get; internal init; }

    /// <summary>Gets the <c>Orleans:ClusterId</c> of the cluster that was backed up.</summary>
    public string ClusterId { get; internal init; } = "";

    /// <summary>Gets the number of registers, counters, sets and maps, excluding the platform's own.</summary>
    public long Registers { get; internal init; }

    /// <summary>Gets the number of grains that have transactional state.</summary>
    public long TransactionalGrains { get; internal init; }

    /// <summary>Gets the number of sagas, running or finished.</summary>
    public long Sagas { get; internal init; }

    /// <summary>Gets the number of states in the grain storage named <c>Default</c>, excluding the platform's bookkeeping.</summary>
    public long GrainStates { get; internal init; }

    /// <summary>
    /// Gets the silos that hold replicas but did not take part in the backup. Writes at weaker consistency levels that had reached only
    /// these silos are missing.
    /// </summary>
    public IReadOnlyList<string> AbsentSilos { get; internal init; } = [];

    /// <summary>
    /// Gets descriptions of the data that the backup does not contain, such as the files of tables. They are meant for people to read.
    /// </summary>
    public IReadOnlyList<string> Omitted { get; internal init; } = [];

    /// <summary>Gets the size of the file, in bytes.</summary>
    public long Bytes { get; internal set; }

    /// <summary>
    /// Gets the checksum, in lowercase hexadecimal: the SHA-256 of the file excluding its last 32 bytes, which store the checksum.
    /// </summary>
    public string Checksum { get; internal set; } = "";
}
