namespace Cluster.Silo.Locks.Protocol;

/// <summary>A shard's retry intervals and limits.</summary>
internal sealed record LockShardSettings
{
    /// <summary>How long an event waits for its acknowledgement before it is sent again.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long after activation the predecessor's waiters can reclaim their queue positions.</summary>
    public TimeSpan ReclaimWindow { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The delay before a failed storage request is retried.</summary>
    public TimeSpan StorageRetryAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long an owner waits before the shard reports it to the deadlock detector.</summary>
    public TimeSpan SuspectAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The interval at which the shard repeats the report while an owner is still waiting.</summary>
    public TimeSpan SuspectInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a request for a lease stays queued after its caller's last poll.</summary>
    public TimeSpan LeasePollTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How many breaks the record keeps.</summary>
    public int BreaksKept { get; init; } = 100;
}
