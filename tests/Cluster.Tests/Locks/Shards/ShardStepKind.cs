namespace Cluster.Tests.Locks.Shards;

internal enum ShardStepKind
{
    Ask,
    Release,

    /// <summary>A client stops sending, receiving and running, like a paused process.</summary>
    Silence,

    Wake,

    /// <summary>The activation crashes, and another takes over immediately.</summary>
    Crash,

    /// <summary>The activation deactivates gracefully.</summary>
    HandOver,

    /// <summary>50 ms pass: no lease expires.</summary>
    Moment,

    /// <summary>30 s pass: the leases of all silent clients expire, even after a crash.</summary>
    LongWait,
}
