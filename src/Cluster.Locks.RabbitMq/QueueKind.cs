namespace Cluster.Locks.RabbitMq;

/// <summary>How the queue of a lock was declared.</summary>
internal enum QueueKind
{
    /// <summary>Kept by a majority of its nodes, which write to disk before they confirm.</summary>
    Quorum,

    /// <summary>Kept by one node.</summary>
    Classic,

    /// <summary>A quorum queue declared on RabbitMQ 3, which had no default delivery limit. RabbitMQ 4 applies one to it.</summary>
    LimitedQuorum,
}
