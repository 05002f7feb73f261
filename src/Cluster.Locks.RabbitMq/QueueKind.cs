namespace Cluster.Locks.RabbitMq;

/// <summary>How the queue of a lock was declared.</summary>
internal enum QueueKind
{
    /// <summary>Kept by a majority of its nodes, which write to disk before they confirm.</summary>
    Quorum,

    /// <summary>Kept by one node.</summary>
    Classic,

    /// <summary>
    /// A quorum queue that was declared at RabbitMQ 3, where there was no limit to how often a message is returned. RabbitMQ 4 gives it
    /// one.
    /// </summary>
    LimitedQuorum,
}
