namespace Cluster.Registers.Protocol;

/// <summary>The outcome of an operation.</summary>
internal enum RegisterReplyKind : byte
{
    /// <summary>The operation is still running. Poll for its outcome.</summary>
    Pending,

    /// <summary>The operation took effect. A compare-and-set found the expected version.</summary>
    Done,

    /// <summary>A compare-and-set found another version and changed nothing.</summary>
    Mismatch,

    /// <summary>The operation may have taken effect, may still do so, or may never do so.</summary>
    Unknown,

    /// <summary>No quorum responded in time. The operation definitely had no effect.</summary>
    NoQuorum,

    /// <summary>No quorum responded in time, but some replicas were sent the change.</summary>
    NoQuorumUnknown,

    /// <summary>The polled silo has no record of the operation.</summary>
    NotKnown,

    /// <summary>No reachable replica has caught up with the session.</summary>
    TooStale,

    /// <summary>The session has seen a timestamp so far in the future that a clock must be wrong.</summary>
    ClockAhead,

    /// <summary>The caller may not make the change. The operation had no effect.</summary>
    Denied,

    /// <summary>The quota forbids the change. The operation had no effect.</summary>
    OverQuota,
}
