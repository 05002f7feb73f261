namespace Cluster.Locks.RabbitMq;

internal enum TurnMessageKind
{
    /// <summary>Wakes a lock's first consumer, whose queue has no token yet.</summary>
    Knock,

    /// <summary>A marker that follows all messages that were in the queue when its sender became the active consumer.</summary>
    Probe,

    /// <summary>
    /// The newest fencing token. It stays in the queue, unacknowledged while the lock is held, until the next holder replaces it.
    /// </summary>
    Token,
}
