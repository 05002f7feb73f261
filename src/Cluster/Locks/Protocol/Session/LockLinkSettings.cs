namespace Cluster.Locks.Protocol;

/// <summary>The timing of a client's link.</summary>
internal sealed record LockLinkSettings
{
    /// <summary>How long to wait for a response before retransmitting.</summary>
    public TimeSpan RetransmitAfter { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a release may be delayed for batching if the lock has no known waiter.</summary>
    public TimeSpan LazyDelay { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>How long an acknowledgment may be delayed to piggyback on another message.</summary>
    public TimeSpan AcknowledgeAfter { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a link without claims stays open.</summary>
    public TimeSpan CloseWhenIdleFor { get; init; } = TimeSpan.FromMinutes(1);
}
