namespace Cluster.Silo.Storage.Log;

/// <summary>The result of recovery, including the open segment for further appends.</summary>
internal sealed record RecoveredLog
{
    /// <summary>A random ID chosen when the log was created. A silo that lost its disk restarts with a different one.</summary>
    public required ulong Identity { get; init; }

    /// <summary>Whether no log existed and a new one was created.</summary>
    public bool Created { get; init; }

    /// <summary>The last sequence that the newest snapshot contains; 0 without one.</summary>
    public long SnapshotThrough { get; init; }

    /// <summary>The last record found; everything up to it has been synced again.</summary>
    public long LastSequence { get; init; }

    /// <summary>The first sequences of the segments, in order; the last is open.</summary>
    public required IReadOnlyList<long> Segments { get; init; }

    public required ILogFile Segment { get; init; }

    /// <summary>The end of the open segment.</summary>
    public required long SegmentLength { get; init; }

    /// <summary>The number of bytes of a torn batch that were truncated.</summary>
    public long CutBytes { get; init; }

    /// <summary>This start and the earlier ones that were not forgotten; null for a new log, and if starts are not noted.</summary>
    public LogStart? Start { get; init; }
}
