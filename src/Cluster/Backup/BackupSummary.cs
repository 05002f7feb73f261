namespace Cluster.Backup;

/// <summary>What a backup file holds.</summary>
public sealed class BackupSummary
{
    internal BackupSummary()
    {
    }

    /// <summary>The moment whose state the file holds, by the clock of the silo that wrote it.</summary>
    public DateTimeOffset TakenAt { get; internal init; }

    /// <summary>The <c>Orleans:ClusterId</c> of the cluster that was backed up.</summary>
    public string ClusterId { get; internal init; } = "";

    /// <summary>The number of registers, counters, sets and maps, without the platform's own.</summary>
    public long Registers { get; internal init; }

    /// <summary>The number of grains that have transactional state.</summary>
    public long TransactionalGrains { get; internal init; }

    /// <summary>The number of sagas, running or ended.</summary>
    public long Sagas { get; internal init; }

    /// <summary>The number of states in the grain storage named <c>Default</c>, without the platform's bookkeeping.</summary>
    public long GrainStates { get; internal init; }

    /// <summary>Silos with replicas that took no part. Weaker writes that had reached only these silos are missing.</summary>
    public IReadOnlyList<string> AbsentSilos { get; internal init; } = [];

    /// <summary>The length of the file.</summary>
    public long Bytes { get; internal set; }

    /// <summary>The SHA-256 of the file without its last 32 bytes, which hold this checksum. Hexadecimal, lower case.</summary>
    public string Checksum { get; internal set; } = "";
}
